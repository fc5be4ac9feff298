import { expect, test } from "bun:test";
import { generateKeyPairSync, verify } from "node:crypto";
import { rejection } from "../../../lib/testing/rejection.ts";
import { discoverAddresses } from "../clouds.ts";
import { DiscoveryError } from "../host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "../testing/kit.ts";

const api = "GET https://compute.googleapis.com/compute/v1/projects/p1/aggregated/instances";
const fields = "nextPageToken%2Citems%2F*%2Finstances%28tags%2Fitems%2CnetworkInterfaces%2FnetworkIP%29";
const first = `${api}?maxResults=500&returnPartialSuccess=true&fields=${fields}`;
const query = "provider=gce project_name=p1 tag_value=consul";

const machine = (networkIP: string, ...items: readonly string[]): object => ({
  tags: { items },
  networkInterfaces: [{ networkIP }, { networkIP: "172.16.0.1" }],
});
const pages = {
  [first]: {
    items: {
      "zones/us-west1-a": { instances: [machine("10.0.0.1", "web", "consul"), machine("10.0.0.2", "web")] },
      "zones/us-west1-b": { warning: { code: "NO_RESULTS_ON_PAGE" } },
    },
    nextPageToken: "two",
  },
  [`${first}&pageToken=two`]: {
    items: { "zones/eu-west1-a": { instances: [machine("10.0.0.3", "consul"), { tags: {} }] } },
  },
};

/** Fake metadata server address. Nothing listens there. */
const near = "127.0.0.1:1";
const metadataRequest = `GET http://${near}/computeMetadata/v1`;
const onMachine: CloudWorld = {
  env: { GCE_METADATA_HOST: near, HOME: "/u" },
  answers: {
    ...pages,
    [`${metadataRequest}/project/project-id`]: "p1\n",
    [`${metadataRequest}/instance/service-accounts/default/token`]: { access_token: "of-machine" },
  },
};

test.each([
  ["", ["10.0.0.1", "10.0.0.3"]],
  ["zone_pattern=us-west1-.*", ["10.0.0.1"]],
  ["zone_pattern=us-west1", []],
])("finds instances by tag, %s", async (more, found) => {
  const host = fakeCloudHost(onMachine);
  expect(await discoverAddresses(`provider=gce tag_value=consul ${more}`, host)).toEqual(found);
  expect(host.calls.at(-1)?.headers["Authorization"]).toBe("Bearer of-machine");
  const nearCalls = host.calls.filter(({ bypassProxy: isNear }) => isNear === true);
  expect(nearCalls.map(({ headers }) => headers)).toEqual([
    { "Metadata-Flavor": "Google" },
    { "Metadata-Flavor": "Google" },
  ]);
});

const tokenUrl = "https://tokens.test/token";
const { privateKey, publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
const account = JSON.stringify({
  type: "service_account",
  client_email: "join@p1",
  private_key_id: "k1",
  private_key: privateKey.export({ type: "pkcs8", format: "pem" }),
  token_uri: tokenUrl,
});

test("a service account authenticates with its key", async () => {
  const host = fakeCloudHost({
    files: { "/key.json": account },
    answers: { ...pages, [`POST ${tokenUrl}`]: { access_token: "of-account" } },
  });
  expect(await discoverAddresses(`${query} credentials_file=/key.json`, host)).toEqual([
    "10.0.0.1",
    "10.0.0.3",
  ]);
  const form = new URLSearchParams(host.calls[0]?.body);
  expect(form.get("grant_type")).toBe("urn:ietf:params:oauth:grant-type:jwt-bearer");
  const [head = "", claims = "", signature = ""] = (form.get("assertion") ?? "").split(".");
  const decoded = (part: string): unknown => JSON.parse(Buffer.from(part, "base64url").toString());
  expect(decoded(head)).toEqual({ alg: "RS256", typ: "JWT", kid: "k1" });
  expect(decoded(claims)).toEqual({
    iss: "join@p1",
    scope: "https://www.googleapis.com/auth/compute.readonly",
    aud: tokenUrl,
    iat: 1_767_323_045,
    exp: 1_767_326_645,
  });
  const signed = Buffer.from(`${head}.${claims}`);
  expect(verify("sha256", signed, publicKey, Buffer.from(signature, "base64url"))).toBe(true);
  expect(host.calls[1]?.headers["Authorization"]).toBe("Bearer of-account");
});

const user = {
  type: "authorized_user",
  client_id: "c",
  client_secret: "s",
  refresh_token: "r",
  token_uri: tokenUrl,
};

test.each<CloudWorld>([
  {
    env: { HOME: "/u" },
    files: { "/u/.config/gcloud/application_default_credentials.json": JSON.stringify(user) },
  },
  { env: { GOOGLE_APPLICATION_CREDENTIALS: "/f" }, files: { "/f": JSON.stringify(user) } },
])("uses user credentials, %j", async (world) => {
  const host = fakeCloudHost({
    ...world,
    answers: { ...pages, [`POST ${tokenUrl}`]: { access_token: "of-user" } },
  });
  expect(await discoverAddresses(query, host)).toEqual(["10.0.0.1", "10.0.0.3"]);
  expect(host.calls[0]?.body).toBe("grant_type=refresh_token&client_id=c&client_secret=s&refresh_token=r");
});

test.each<{ readonly query?: string; readonly world: CloudWorld; readonly problem: string }>([
  { query: "provider=gce", world: {}, problem: "tag_value is missing" },
  {
    query: `${query} zone_pattern=(`,
    world: {},
    problem: "zone_pattern: error parsing regexp: missing closing ): `(`",
  },
  {
    world: { env: { GOOGLE_APPLICATION_CREDENTIALS: "/none" } },
    problem: "open /none: no such file or directory",
  },
  {
    query: `${query} credentials_file=/f`,
    world: { files: { "/f": '{"type":"gdch_service_account"}' } },
    problem: '/f: credentials of the type "gdch_service_account" are not supported',
  },
  {
    query: `${query} credentials_file=/f`,
    world: { files: { "/f": '{"type":"service_account","private_key":"x"}' } },
    problem: "the private key is not an RSA key in PKCS #8",
  },
  {
    query: `${query} credentials_file=/f`,
    world: {
      files: { "/f": JSON.stringify({ ...user, client_secret: "my-secret" }) },
      answers: {
        [`POST ${tokenUrl}`]: new Refused(401, {
          error: "invalid_client",
          error_description: "not my-secret!",
        }),
      },
    },
    problem: "tokens.test returned status 401: not hidden!",
  },
  {
    world: {
      ...onMachine,
      answers: {
        ...onMachine.answers,
        [first]: new Refused(403, { error: { code: 403, message: "Required 'compute.instances.list'" } }),
      },
    },
    problem: "compute.googleapis.com returned status 403: Required 'compute.instances.list'",
  },
])("$problem", async ({ query: request = query, world, problem }) => {
  const failure = await rejection(discoverAddresses(request, fakeCloudHost(world)));
  expect(failure).toThrow(new DiscoveryError(`discover-gce: ${problem}`));
});
