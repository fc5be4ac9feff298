import { expect, test } from "bun:test";
import { verify, X509Certificate } from "node:crypto";
import { readFileSync } from "node:fs";
import { mockAzure } from "../../../../test/support/mocks/mock-azure.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import { discoverAddresses } from "../clouds.ts";
import { DiscoveryError } from "../host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "../testing/kit.ts";

const identity = "tenant_id=t1 client_id=c1 subscription_id=s1 secret_access_key='ab/c=='";
const byTag = `provider=azure tag_name=consul tag_value=server ${identity}`;
const login = "POST https://login.microsoftonline.com/t1/oauth2/v2.0/token";
const cards =
  "https://management.azure.com/subscriptions/s1/providers/Microsoft.Network/networkInterfaces?api-version=2018-10-01";

const card = (tags: object | undefined, ...addresses: readonly string[]): object => ({
  tags,
  properties: {
    ipConfigurations: addresses.map((privateIPAddress) => ({ properties: { privateIPAddress } })),
  },
});
const tagged = { consul: "server" };
const responses = {
  [login]: { access_token: "of-secret" },
  [`GET ${cards}`]: {
    value: [
      card(tagged, "10.0.0.1", "10.0.0.2"),
      card({ consul: "client" }, "10.0.0.3"),
      card(undefined, "10.0.0.4"),
    ],
    nextLink: `${cards}&$skiptoken=two`,
  },
  [`GET ${cards}&$skiptoken=two`]: { value: [card(tagged, "10.0.0.5"), card(tagged)] },
};

test.each([byTag, byTag.replace("tag_name", "tag_key")])("finds VMs by tag: %s", async (request) => {
  const host = fakeCloudHost({ answers: responses });
  expect(await discoverAddresses(request, host)).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.5"]);
  expect(Object.fromEntries(new URLSearchParams(host.calls[0]?.body))).toEqual({
    grant_type: "client_credentials",
    client_id: "c1",
    scope: "https://management.azure.com/.default",
    client_secret: "ab/c==",
  });
  expect(host.calls[1]?.headers["Authorization"]).toBe("Bearer of-secret");
});

const sets =
  "https://management.azure.com/subscriptions/s1/resourceGroups/g/providers/Microsoft.Compute/virtualMachineScaleSets";

test("a scale set", async () => {
  const url = `GET ${sets}/v/networkInterfaces?api-version=2018-10-01`;
  const host = fakeCloudHost({ answers: { ...responses, [url]: { value: [card(undefined, "10.0.1.1")] } } });
  const request = `provider=azure resource_group=g vm_scale_set=v ${identity}`;
  expect(await discoverAddresses(request, host)).toEqual(["10.0.1.1"]);
});

/** Fake address. Nothing listens there. */
const near = "http://127.0.0.1:1";
const short = "provider=azure tag_name=consul tag_value=server subscription_id=s1";
const resource = "resource=https%3A%2F%2Fmanagement.azure.com%2F";

test.each<{ readonly by: string; readonly world: CloudWorld; readonly sent: string }>([
  {
    by: "the variables of Terraform",
    world: {
      env: { ARM_TENANT_ID: "t1", ARM_CLIENT_ID: "c1", ARM_CLIENT_SECRET: "s" },
      answers: { [login]: { access_token: "t" } },
    },
    sent: "client_secret=s",
  },
  {
    by: "the service account of a pod",
    world: {
      env: {
        AZURE_TENANT_ID: "t1",
        AZURE_CLIENT_ID: "c1",
        AZURE_FEDERATED_TOKEN_FILE: "/t",
        AZURE_AUTHORITY_HOST: "https://login.test/",
      },
      files: { "/t": "jwt\n" },
      answers: { "POST https://login.test/t1/oauth2/v2.0/token": { access_token: "t" } },
    },
    sent: "client_assertion=jwt",
  },
  {
    by: "the identity of an app",
    world: {
      env: { MSI_ENDPOINT: `${near}/token`, MSI_SECRET: "m", AZURE_CLIENT_ID: "c1" },
      answers: {
        [`GET ${near}/token?api-version=2017-09-01&${resource}&clientid=c1`]: { access_token: "t" },
      },
    },
    sent: "",
  },
  {
    by: "IDENTITY_ENDPOINT of App Service",
    world: {
      env: {
        IDENTITY_ENDPOINT: `${near}/token`,
        IDENTITY_HEADER: "h",
        MSI_ENDPOINT: near,
        AZURE_CLIENT_ID: "c1",
      },
      answers: {
        [`GET ${near}/token?api-version=2019-08-01&${resource}&client_id=c1`]: ({
          headers,
          bypassProxy: isNear,
        }) => (headers["X-IDENTITY-HEADER"] === "h" && isNear === true ? { access_token: "t" } : {}),
      },
    },
    sent: "",
  },
  {
    by: "Cloud Shell",
    world: {
      env: { MSI_ENDPOINT: `${near}/token` },
      answers: { [`POST ${near}/token`]: { access_token: "t" } },
    },
    sent: resource,
  },
])("authenticates by $by", async ({ world, sent }) => {
  const host = fakeCloudHost({ ...world, answers: { ...responses, ...world.answers } });
  expect(await discoverAddresses(short, host)).toHaveLength(3);
  expect(host.calls[0]?.body).toContain(sent);
  expect(host.calls[1]?.headers["Authorization"]).toBe("Bearer t");
});

function onArc(keyPath: string): CloudWorld {
  return {
    env: { IDENTITY_ENDPOINT: `${near}/token`, IMDS_ENDPOINT: near },
    files: { [keyPath]: "key" },
    headers: { "www-authenticate": `Basic realm=${keyPath}` },
    answers: {
      ...responses,
      [`GET ${near}/token?api-version=2019-08-15&${resource}`]: ({ headers }) =>
        headers["Authorization"] === "Basic key" ? { access_token: "t" } : new Refused(401, {}),
    },
  };
}

test("Azure Arc's challenge is answered with a key of its agent, and with no other file", async () => {
  expect(
    await discoverAddresses(short, fakeCloudHost(onArc("/var/opt/azcmagent/tokens/a.key"))),
  ).toHaveLength(3);
  const remote = fakeCloudHost(onArc("/var/opt/azcmagent/tokens/../a.key"));
  expect(await rejection(discoverAddresses(short, remote))).toThrow("unexpected key file");
});

/** Files made by OpenSSL 3 for one throwaway key, with the password "test" unless they are named `unicode`. */
const fixture = (name: string): string =>
  readFileSync(new URL(`../testdata/${name}`, import.meta.url), "latin1");

function withCertificate(name: string, prefix: string, password: string): CloudWorld {
  const env = {
    AZURE_TENANT_ID: "t1",
    AZURE_CLIENT_ID: "c1",
    [`${prefix}_PATH`]: "/c",
    [`${prefix}_PASSWORD`]: password,
  };
  return { env, files: { "/c": fixture(name) }, answers: responses };
}

test.each([
  ["client.pem", "AZURE_CLIENT_CERTIFICATE"],
  ["client-aes.pfx", "ARM_CLIENT_CERTIFICATE"],
  ["client-legacy.pfx", "AZURE_CERTIFICATE"],
])("access by the client certificate %s in %s_PATH", async (name, prefix) => {
  const host = fakeCloudHost(withCertificate(name, prefix, "test"));
  expect(await discoverAddresses(short, host)).toHaveLength(3);
  const assertion = new URLSearchParams(host.calls[0]?.body).get("client_assertion") ?? "";
  const [header = "", claims = "", signature = ""] = assertion.split(".");
  const decoded = (part: string): unknown => JSON.parse(Buffer.from(part, "base64url").toString());
  const { publicKey, fingerprint } = new X509Certificate(fixture("client.pem"));
  expect(
    verify("sha256", Buffer.from(`${header}.${claims}`), publicKey, Buffer.from(signature, "base64url")),
  ).toBe(true);
  const x5t = Buffer.from(fingerprint.replaceAll(":", ""), "hex").toString("base64url");
  expect(decoded(header)).toMatchObject({ alg: "RS256", x5t });
  expect(decoded(claims)).toMatchObject({ aud: login.slice("POST ".length), iss: "c1", sub: "c1" });
  const wrong = fakeCloudHost(withCertificate(name, prefix, "wrong"));
  expect(await rejection(discoverAddresses(short, wrong))).toThrow("or the password is wrong");
});

test.each(["client-aes-unicode.pfx", "client-legacy-unicode.pfx"])(
  "%s opens with its non-ASCII password",
  async (name) => {
    const world = (password: string): CloudWorld => withCertificate(name, "AZURE_CERTIFICATE", password);
    const password = "pä密😀";
    expect(await discoverAddresses(short, fakeCloudHost(world(password)))).toHaveLength(3);

    // The MAC's salt precedes the four bytes of its iteration count.
    const intact = fixture(name);
    const damaged = `${intact.slice(0, -8)}0000${intact.slice(-4)}`;
    for (const wrong of [world("pä密"), { ...world(password), files: { "/c": damaged } }]) {
      expect(await rejection(discoverAddresses(short, fakeCloudHost(wrong)))).toThrow(
        "or the password is wrong",
      );
    }
  },
);

test.each(["client-aes-no-password.pfx", "client-legacy-no-password.pfx", "client-empty-password.pfx"])(
  "%s opens without a password",
  async (name) => {
    const world = withCertificate(name, "AZURE_CERTIFICATE", "");
    expect(await discoverAddresses(short, fakeCloudHost(world))).toHaveLength(3);

    const intact = fixture(name);
    const damaged = { ...world, files: { "/c": `${intact.slice(0, -8)}0000${intact.slice(-4)}` } };
    for (const wrong of [damaged, withCertificate("client-aes.pfx", "AZURE_CERTIFICATE", "")]) {
      expect(await rejection(discoverAddresses(short, fakeCloudHost(wrong)))).toThrow(
        "or the password is wrong",
      );
    }
  },
);

test("all pages are read despite throttling, an expiring token and a port in nextLink", async () => {
  const host = mockAzure({ pages: 4, tokenSeconds: 25, readIntervalSeconds: 10 });
  expect(await discoverAddresses(byTag, host)).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4"]);
  expect(host.calls.filter(({ method }) => method === "POST")).toHaveLength(2);
  expect(host.sleptMs.map((delayMs) => Math.floor(delayMs / 1_000))).toEqual([10, 10, 10]);
});

test("a long Retry-After ends the attempt", async () => {
  const host = mockAzure({ pages: 2, tokenSeconds: 3_600, readIntervalSeconds: 300 });
  expect(await rejection(discoverAddresses(byTag, host))).toThrow("status 429: Too many requests.");
  expect(host.sleptMs).toEqual([]);
});

test.each(["AzureCloud", "AZUREPUBLICCLOUD", "public"])("%s is the public cloud", async (name) => {
  expect(
    await discoverAddresses(byTag, fakeCloudHost({ env: { AZURE_ENVIRONMENT: name }, answers: responses })),
  ).toHaveLength(3);
});

test.each([
  "https://management.azure.com:8443/",
  "http://management.azure.com/",
  "https://management.azure.com@a.test/",
])("the token is not sent to the nextLink %s", async (nextLink) => {
  const host = fakeCloudHost({ answers: { ...responses, [`GET ${cards}`]: { value: [], nextLink } } });
  expect(await rejection(discoverAddresses(byTag, host))).toThrow(
    "the link to the next page points to a different host",
  );
});

test("the China and US Government clouds use their own endpoints", async () => {
  const url = cards.replace("azure.com", "chinacloudapi.cn");
  const host = fakeCloudHost({
    env: { AZURE_ENVIRONMENT: "AzureChinaCloud" },
    answers: {
      "POST https://login.chinacloudapi.cn/t1/oauth2/v2.0/token": { access_token: "t" },
      [`GET ${url}`]: { value: [] },
    },
  });
  expect(await discoverAddresses(byTag, host)).toEqual([]);
});

test.each<{ readonly query?: string; readonly world: CloudWorld; readonly problem: string }>([
  {
    query: `provider=azure tag_name=a ${identity}`,
    world: {},
    problem: "unclear configuration: set either tag_name with tag_value, or resource_group with vm_scale_set",
  },
  {
    query: "provider=azure tag_name=a tag_value=b",
    world: {},
    problem: "subscription_id is missing",
  },
  {
    world: { env: { AZURE_ENVIRONMENT: "Mine" } },
    problem: 'AZURE_ENVIRONMENT: there is no cloud "Mine"',
  },
  {
    world: {
      answers: {
        [login]: new Refused(401, { error: "invalid_client", error_description: "Invalid secret 'ab/c=='." }),
      },
    },
    problem: "login.microsoftonline.com returned status 401: Invalid secret 'hidden'.",
  },
  {
    world: { answers: { ...responses, [`GET ${cards}`]: { value: [], nextLink: "https://other.test/" } } },
    problem: "the link to the next page points to a different host",
  },
])("$problem", async ({ query: request = byTag, world, problem }) => {
  const failure = await rejection(discoverAddresses(request, fakeCloudHost(world)));
  expect(failure).toThrow(new DiscoveryError(`discover-azure: ${problem}`));
});
