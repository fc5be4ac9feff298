import { describe, expect, test } from "bun:test";
import { must } from "../../../lib/assert.ts";
import { runFake, type FakeWorld } from "../../testing/fake-host.ts";
import type { Page } from "../../host.ts";

const secret = "dddddddd-1111-4222-8333-444444444444";
const world: FakeWorld = {
  respond: () => ({ body: JSON.stringify({ AccessorID: "a", SecretID: secret }) }),
  env: { CONSUL_HTTP_TOKEN: "old", CONSUL_HTTP_TOKEN_FILE: "gone" },
  files: { jwt: "\ufeffa.b.c\r\n" },
};

test("login sends no token and writes the new one with owner-only permissions", async () => {
  const argv = [
    "login",
    "-method=m",
    "-bearer-token-file=jwt",
    "-token-sink-file=run/t",
    "-meta=job=1",
    "-token=x",
  ];
  const outcome = await runFake(argv, world);
  expect(outcome).toMatchObject({ exit: 0, stdout: "", stderr: "" });
  expect(outcome.sent).toHaveLength(1);
  expect(outcome.sent[0]?.headers["X-Consul-Token"]).toBeUndefined();
  expect(JSON.parse(outcome.sent[0]?.body ?? "")).toEqual({
    AuthMethod: "m",
    BearerToken: "a.b.c",
    Meta: { job: "1" },
  });
  expect(new TextDecoder().decode(outcome.files.get("run/t"))).toBe(secret);
  expect(outcome.modes.get("run/t")).toBe(0o600);
});

test("login reports a failed write, and not the failed cleanup after it", async () => {
  const argv = ["login", "-method=m", "-bearer-token-file=jwt", "-token-sink-file=t"];
  expect(await runFake(argv, { ...world, isReadOnly: true })).toMatchObject({
    exit: 1,
    stderr: "Error writing token to file sink: open: read-only file system\n",
  });
});

test.each([
  { argv: ["x"], stderr: "Should have no non-flag arguments." },
  { argv: [], stderr: "Missing required '-method' flag" },
  { argv: ["-method=m"], stderr: "Missing required '-token-sink-file' flag" },
  { argv: ["-method=m", "-token-sink-file=t"], stderr: "Missing required '-bearer-token-file' flag" },
  {
    argv: ["-method=m", "-token-sink-file=t", "-bearer-token-file=none"],
    stderr: "open none: no such file or directory",
  },
  {
    argv: ["-method=m", "-token-sink-file=t", "-bearer-token-file=empty"],
    stderr: "No bearer token found in empty",
  },
])("login $argv fails", async ({ argv, stderr }) => {
  const outcome = await runFake(["login", ...argv], { files: { empty: "\n" } });
  expect(outcome).toMatchObject({ exit: 1, stdout: "", stderr: `${stderr}\n`, sent: [] });
});

test("a logout destroys the token that it sends", async () => {
  const outcome = await runFake(["logout", "-token-file=t"], {
    respond: () => ({}),
    files: { t: `${secret}\n` },
  });
  expect(outcome).toMatchObject({ exit: 0, stdout: "", stderr: "" });
  expect(outcome.sent).toMatchObject([
    { method: "POST", target: "/v1/acl/logout", headers: { "X-Consul-Token": secret } },
  ]);
});

describe("with AWS", () => {
  const argv = ["login", "-method=aws", "-token-sink-file=t", "-aws-auto-bearer-token"];
  const env = { AWS_REGION: "eu-west-1", AWS_ACCESS_KEY_ID: "AKID", AWS_SECRET_ACCESS_KEY: "hidden" };

  interface Proof {
    readonly url: string;
    readonly body: string;
    readonly headers: Readonly<Record<string, readonly string[]>>;
  }

  function proofIn(body: string | undefined): Proof {
    const { BearerToken } = JSON.parse(body ?? "") as { readonly BearerToken: string };
    expect(BearerToken).not.toContain("hidden");
    const parts = JSON.parse(BearerToken) as Readonly<Record<string, string>>;
    const part = (name: string): string => atob(parts[`iam_request_${name}`] ?? "");
    expect(parts["iam_http_request_method"]).toBe("POST");
    return {
      url: part("url"),
      body: part("body"),
      headers: JSON.parse(part("headers")) as Proof["headers"],
    };
  }

  test("signs an STS request locally and contacts only the agent", async () => {
    const { exit, sent, opened } = await runFake([...argv, "-aws-server-id-header-value=here"], {
      ...world,
      env,
    });
    expect({ exit, opened }).toEqual({ exit: 0, opened: ["http://127.0.0.1:8500"] });
    const { url, body, headers } = proofIn(sent[0]?.body);
    expect(url).toBe("https://sts.eu-west-1.amazonaws.com/");
    expect(body).toBe("Action=GetCallerIdentity&Version=2011-06-15");
    expect(headers["X-Consul-Iam-Serverid"]).toEqual(["here"]);
    expect(headers["Authorization"]?.[0]).toMatch(
      /^AWS4-HMAC-SHA256 Credential=AKID\/\d{8}\/eu-west-1\/sts\/aws4_request, SignedHeaders=host;x-amz-date;x-consul-iam-serverid, Signature=[0-9a-f]{64}$/u,
    );
  });

  test.each([
    ["eu-west-1", "https://iam.amazonaws.com/", "us-east-1"],
    ["cn-northwest-1", "https://iam.cn-north-1.amazonaws.com.cn/", "cn-north-1"],
    ["us-gov-east-1", "https://iam.us-gov.amazonaws.com/", "us-gov-west-1"],
  ])("-aws-include-entity adds a signed IAM request, in %s", async (region, iamUrl, iamRegion) => {
    const Arn = "arn:aws:sts::123:assumed-role/web-role/i-0123";
    const { sent, opened } = await runFake(
      [...argv, "-aws-include-entity", "-aws-sts-endpoint=https://sts.local/", `-aws-region=${region}`],
      {
        respond: ({ target }) => ({
          body: target.startsWith("/v1") ? JSON.stringify({ SecretID: secret }) : `<r><Arn>${Arn}</Arn></r>`,
        }),
        env,
      },
    );
    expect(opened).toEqual(["https://sts.local", "http://127.0.0.1:8500"]);
    const { headers } = proofIn(sent[1]?.body);
    expect(headers["X-Consul-Iam-Getentity-Body"]).toEqual([
      "Action=GetRole&RoleName=web-role&Version=2010-05-08",
    ]);
    expect(headers["X-Consul-Iam-Getentity-Url"]).toEqual([iamUrl]);
    expect(headers["X-Consul-Iam-Getentity-Headers"]?.[0]).toContain(`/${iamRegion}/iam/aws4_request`);
  });

  test.each([
    { more: [], env: {}, stderr: "Error with aws-iam auth method: AWS region not found" },
    {
      more: ["-aws-region=x"],
      env: { AWS_EC2_METADATA_DISABLED: "true" },
      stderr: "Error with aws-iam auth method: AWS credentials not found",
    },
    {
      more: ["-bearer-token-file=x"],
      env,
      stderr: "Cannot use '-bearer-token-file' flag with '-aws-auto-bearer-token'",
    },
    {
      more: ["-aws-auto-bearer-token=false", "-aws-region=x"],
      env,
      stderr: "Missing '-aws-auto-bearer-token' flag",
    },
    { more: ["-aws-access-key-id=x"], env, stderr: "Missing '-aws-secret-access-key' flag" },
    {
      more: ["-aws-session-token=x"],
      env,
      stderr: "Missing '-aws-access-key-id' and '-aws-secret-access-key' flags",
    },
  ])("$more fails", async ({ more, env: given, stderr }) => {
    const outcome = await runFake([...argv, ...more], { env: given });
    expect(outcome).toMatchObject({ exit: 1, stdout: "", stderr: `${stderr}\n`, sent: [] });
  });
});

describe("with a browser", () => {
  const argv = [
    "login",
    "-method=staff",
    "-type=oidc",
    "-token-sink-file=t",
    "-oidc-callback-listen-addr=:9000",
  ];
  /** Fake desktop whose browser visits these URLs. */
  const login = (visits: readonly string[], pages: Page[] = []): FakeWorld => {
    let visit: ((target: string) => Promise<Page>) | undefined;
    const browse = async (): Promise<void> => {
      for (const target of visits) pages.push(must(await visit?.(target), "pages are served"));
    };
    return {
      respond: ({ target }) => ({
        body: JSON.stringify(
          target === "/v1/acl/oidc/auth-url"
            ? { AuthURL: "https://idp/auth?state=s1" }
            : { SecretID: secret },
        ),
      }),
      browser: (_, response) => {
        visit = response;
      },
      child: ({ argv: words }) => {
        expect(words).toEqual(["xdg-open", "https://idp/auth?state=s1"]);
        void browse();
        return { ended: Promise.resolve({ kind: "exit", code: 0 }) };
      },
    };
  };

  test("exchanges the provider's callback for a token", async () => {
    const pages: Page[] = [];
    const visits = ["/favicon.ico", "/oidc/callback?state=other&error=x", "/oidc/callback?state=s1&code=c"];
    const { exit, sent, stderr, files } = await runFake(argv, login(visits, pages));
    expect(stderr).toBe("Log in with your browser:\n\n    https://idp/auth?state=s1\n\n");
    expect(exit).toBe(0);
    const [begin, end] = sent.map(({ body }) => JSON.parse(body) as Readonly<Record<string, unknown>>);
    expect(begin).toMatchObject({ AuthMethod: "staff", RedirectURI: "http://localhost:9000/oidc/callback" });
    expect(end).toEqual({ AuthMethod: "staff", ClientNonce: begin?.["ClientNonce"], State: "s1", Code: "c" });
    expect(new TextDecoder().decode(files.get("t"))).toBe(secret);
    expect(pages.map(({ status }) => status)).toEqual([404, 404, 200]);
  });

  test("reports the provider's error", async () => {
    const visits = ["/oidc/callback?state=s1&error=access_denied&error_description=not+you"];
    const { exit, stderr } = await runFake(argv, login(visits));
    expect({ exit, last: stderr.split("\n").at(-2) }).toEqual({
      exit: 1,
      last: "Error logging in: access_denied: not you",
    });
  });

  test("an address without a port is refused", async () => {
    const { stderr, sent } = await runFake([...argv, "-oidc-callback-listen-addr=localhost"]);
    expect({ stderr, sent }).toEqual({
      stderr: "Invalid -oidc-callback-listen-addr: localhost has no port\n",
      sent: [],
    });
  });
});
