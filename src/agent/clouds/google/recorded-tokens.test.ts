import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import { ProconsulError } from "../../../lib/errors.ts";
import { recordCases, type Draw, type Recorder } from "../../../lib/testing/recorded.ts";
import type { CloudCall } from "../host.ts";
import { fakeCloudHost } from "../testing/kit.ts";
import { googleToken } from "./google-access.ts";

const privateKey = generateKeyPairSync("rsa", { modulusLength: 1024 })
  .privateKey.export({ type: "pkcs8", format: "pem" })
  .toString();
const types = [
  "service_account",
  "authorized_user",
  "external_account",
  "external_account_authorized_user",
  "impersonated_service_account",
];
const paths = ["/named", "/variable"].concat(
  ["/sdk", "/appdata/gcloud", "/user/.config/gcloud"].map(
    (one) => `${one}/application_default_credentials.json`,
  ),
);

function drawCredentials(draw: Draw, depth: number): object {
  const { oneOf, mostly } = draw;
  const half = <T>(value: T): T | undefined => oneOf([value, undefined]);
  const often = <T>(value: T): T | undefined => mostly<T | undefined>(value, [undefined]);
  const type = mostly(oneOf(types), ["", "api_key", "constructor"]);
  const impersonation = `https://iam.test/${depth}:generateAccessToken`;
  return {
    type,
    client_email: "join@p1",
    private_key: often(privateKey),
    private_key_id: often("k1"),
    token_uri: half("https://oauth.test/token"),
    token_url: often("https://sts.test/token"),
    client_id: half("client"),
    client_secret: half("client-secret"),
    refresh_token: often("refresh"),
    audience: "//pool",
    subject_token_type: "jwt",
    credential_source: often({ file: "/subject" }),
    workforce_pool_user_project: half("p1"),
    service_account_impersonation_url: (type.startsWith("imp") ? often : half)(impersonation),
    service_account_impersonation: half({ token_lifetime_seconds: oneOf([0, 600]) }),
    delegates: half(oneOf([[], ["a", "b"]])),
    source_credentials: depth < 3 ? often(drawCredentials(draw, depth + 1)) : undefined,
  };
}

/** Sorts the fields, since their order means nothing to a server. */
const sorted = (fields: object): unknown => Object.entries(fields).toSorted(([a], [b]) => (a < b ? -1 : 1));

function parseBody(body: string): unknown {
  if (body.startsWith("{")) return sorted(JSON.parse(body) as object);
  const { assertion, ...form } = Object.fromEntries(new URLSearchParams(body));
  // The signature depends on the random key.
  const signed = (assertion?.split(".", 2) ?? []).map((part) => Buffer.from(part, "base64url").toString());
  return [sorted(form), ...signed.map(parseBody)];
}

async function runTokenCase(draw: Draw, record: Recorder): Promise<void> {
  const { oneOf, mostly } = draw;
  const files = paths.map((path) => [path, mostly(JSON.stringify(drawCredentials(draw, 0)), ["", "{"])]);
  const plain = fakeCloudHost({
    files: { ...Object.fromEntries(files.filter(() => draw.chance(5, 6))), "/subject": "subject\n" },
    env: {
      GOOGLE_APPLICATION_CREDENTIALS: oneOf(["", "", "/variable"]),
      CLOUDSDK_CONFIG: oneOf(["", "/sdk"]),
      APPDATA: oneOf(["", "/appdata"]),
      HOME: "/user",
      GCE_METADATA_HOST: oneOf(["", "metadata.test"]),
    },
  });

  let count = 0;
  const call = async ({ method, url, headers, body, bypassProxy, timeoutMs }: CloudCall) => {
    if (!URL.canParse(url)) return plain.call({ method, url, headers, body });
    record(`${method} ${new URL(url).host}`, url, sorted(headers), parseBody(body), bypassProxy, timeoutMs);
    count += 1;
    const granted = { status: 200, reply: { access_token: `oauth-${count}`, accessToken: `iam-${count}` } };
    const { status, reply } = mostly<{ status: number; reply: object }>(granted, [
      { status: 200, reply: {} },
      { status: 400, reply: { error_description: "client-secret or refresh is wrong" } },
    ]);
    return { status, headers: {}, body: JSON.stringify(reply) };
  };

  try {
    record(
      "token",
      await googleToken(oneOf(["", "", "/named"]), { ...plain, call }, oneOf([undefined, "rw"])),
    );
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    record(
      error.message.replace(/\/\S+:/u, "FILE:").replace(/^\S+ returned status.*/u, "refused"),
      error.message,
    );
  }
}

test("seeded credentials give the recorded requests, tokens and errors", async () => {
  expect(await recordCases(1_000, runTokenCase)).toMatchInlineSnapshot(`
    "21 FILE: credential_source needs a file, a url, an executable or an environment_id
    223 FILE: credentials of the type _ are not supported
    27 FILE: source_credentials or service_account_impersonation_url is missing
    25 GET metadata.google.internal
    28 GET metadata.test
    125 POST iam.test
    154 POST oauth.test
    148 POST oauth2.googleapis.com
    13 POST sts.googleapis.com
    250 POST sts.test
    12 invalid address _
    81 open FILE: no such file or directory
    52 refused
    45 the cloud provider returned no token
    18 the private key is not an RSA key in PKCS #8
    521 token
    4a83c53fa5cff9f7"
  `);
});
