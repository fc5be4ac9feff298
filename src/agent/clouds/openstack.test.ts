import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { discoverAddresses } from "./clouds.ts";
import { DiscoveryError } from "./host.ts";
import { Refused, fakeCloudHost, type CloudWorld } from "./testing/kit.ts";

const cloud = "http://127.0.0.1:1";
const compute = (region: string, path: string): object => ({
  type: "compute",
  endpoints: [
    { interface: "internal", region, url: "http://inner.test/" },
    { interface: "public", region, region_id: region, url: `${cloud}/${path}/` },
  ],
});
const servers = `GET ${cloud}/compute/v2.1/servers/detail?status=ACTIVE&project_id=p1`;
const server = (id: string, addr: string, value = "server"): object => ({
  id,
  metadata: { consul: value },
  addresses: {
    inner: [
      { addr, "OS-EXT-IPS:type": "fixed" },
      { addr: "192.0.2.1", "OS-EXT-IPS:type": "floating" },
    ],
  },
});
const responses = {
  [`POST ${cloud}/identity/v3/auth/tokens`]: {
    token: {
      project: { id: "p1" },
      catalog: [{ type: "image" }, compute("RegionOne", "compute/v2.1"), compute("two", "other")],
    },
  },
  [servers]: {
    servers: [server("s1", "10.0.0.1"), server("s2", "10.0.0.2", "client")],
    servers_links: [{ rel: "next", href: "http://elsewhere.test/" }],
  },
  [`${servers}&marker=s2`]: { servers: [server("s3", "10.0.0.3")] },
};
const tag = "provider=os tag_key=consul tag_value=server";
const query = `${tag} auth_url=${cloud}/identity/v3 project_id=p1 user_name=u password=pw`;
const scope = { project: { id: "p1" } };

function byPassword(domain: object): object {
  return { methods: ["password"], password: { user: { name: "u", password: "pw", domain } } };
}

// The expected requests match Consul's.
test.each<{ readonly query: string; readonly env?: CloudWorld["env"]; readonly identity: object }>([
  { query: `${query} domain_name=Default`, identity: byPassword({ name: "Default" }) },
  { query: `${query} domain_id=d1 insecure=1`, identity: byPassword({ id: "d1" }) },
  { query, identity: byPassword({ id: "default" }) },
  {
    query: tag,
    env: {
      OS_AUTH_URL: `${cloud}/identity`,
      OS_PROJECT_ID: "p1",
      OS_USERNAME: "u",
      OS_PASSWORD: "pw",
      OS_USER_DOMAIN_NAME: "mine",
    },
    identity: byPassword({ name: "mine" }),
  },
  {
    query: `${tag} auth_url=${cloud}/identity/v2.0/ project_id=p1 token=t1`,
    identity: { methods: ["token"], token: { id: "t1" } },
  },
])("finds servers by metadata: $query", async ({ query: request, env = {}, identity }) => {
  const host = fakeCloudHost({ env, answers: responses, headers: { "x-subject-token": "session" } });
  expect(await discoverAddresses(request, host)).toEqual(["10.0.0.1", "10.0.0.3"]);
  expect(JSON.parse(host.calls[0]?.body ?? "")).toEqual({ auth: { identity, scope } });
  expect(host.calls[1]?.headers["X-Auth-Token"]).toBe("session");
  expect(host.calls.map(({ tls }) => tls?.skipsVerify)).toEqual(
    Array.from({ length: 3 }, () => request.includes("insecure")),
  );
});

const openrc = { OS_AUTH_URL: `${cloud}/identity/v3`, OS_USERNAME: "u" };

test.each<{ readonly env: CloudWorld["env"]; readonly credential: object }>([
  { env: { OS_APPLICATION_CREDENTIAL_ID: "a1", OS_PROJECT_ID: "other" }, credential: { id: "a1" } },
  {
    env: { OS_APPLICATION_CREDENTIAL_NAME: "a" },
    credential: { name: "a", user: { name: "u", domain: { id: "default" } } },
  },
])("an application credential asks for no scope, case %#", async ({ env, credential }) => {
  const host = fakeCloudHost({
    env: { ...openrc, ...env, OS_APPLICATION_CREDENTIAL_SECRET: "s" },
    answers: responses,
  });
  expect(await discoverAddresses(tag, host)).toHaveLength(2);
  const identity = {
    methods: ["application_credential"],
    application_credential: { ...credential, secret: "s" },
  };
  expect(JSON.parse(host.calls[0]?.body ?? "")).toEqual({ auth: { identity } });
});

test("scopes by project name, and uses the TLS files of an openrc", async () => {
  const env = {
    ...openrc,
    OS_PASSWORD: "pw",
    OS_PROJECT_NAME: "web",
    OS_PROJECT_DOMAIN_NAME: "d",
    OS_CACERT: "/ca",
    OS_CERT: "/c",
  };
  const host = fakeCloudHost({ env, files: { "/ca": "CA", "/c": "PAIR" }, answers: responses });
  expect(await discoverAddresses(tag, host)).toHaveLength(2);
  expect(JSON.parse(host.calls[0]?.body ?? "")).toMatchObject({
    auth: { scope: { project: { name: "web", domain: { name: "d" } } } },
  });
  for (const { tls } of host.calls) {
    expect(tls).toMatchObject({ authority: "CA", certificate: "PAIR", key: "PAIR" });
  }
});

test.each<{ readonly query: string; readonly world: CloudWorld; readonly problem: string }>([
  { query: `${tag} project_id=p1`, world: {}, problem: "Auth url must be provided" },
  { query: `${tag} project_id=p1 auth_url=${cloud}`, world: {}, problem: "password or token is missing" },
  {
    query: `${query} region=three`,
    world: { answers: responses },
    problem: "there are no servers in region three, only in: RegionOne, two",
  },
  {
    query: tag,
    world: {
      env: { OS_AUTH_URL: cloud, OS_PROJECT_ID: "p1", OS_USERNAME: "u", OS_PASSWORD: "long-password" },
      answers: {
        [`POST ${cloud}/v3/auth/tokens`]: new Refused(401, {
          error: { message: "u may not use long-password" },
        }),
      },
    },
    problem: "127.0.0.1:1 returned status 401: u may not use hidden",
  },
])("$problem", async ({ query: request, world, problem }) => {
  const failure = await rejection(discoverAddresses(request, fakeCloudHost(world)));
  expect(failure).toThrow(new DiscoveryError(`discover-os: ${problem}`));
});

test("an empty tag_value does not match servers without the key", async () => {
  const listed = [server("s1", "10.0.0.1", ""), { ...server("s2", "10.0.0.2"), metadata: {} }];
  const host = fakeCloudHost({ answers: { ...responses, [servers]: { servers: listed } } });
  expect(await discoverAddresses(query.replace(" tag_value=server", ""), host)).toEqual(["10.0.0.1"]);
});
