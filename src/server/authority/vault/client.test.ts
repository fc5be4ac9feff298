import { expect, test } from "bun:test";
import { MockAws } from "../../../../test/support/mocks/mock-aws.ts";
import { vaultStandby, MockVault } from "../../../../test/support/mocks/mock-vault.ts";
import { VendorFixture } from "../../../../test/support/vendor-fixture.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { rejection } from "../../../lib/testing/rejection.ts";
import type { JsonObject } from "../../../wire/schema/codec.ts";
import { VaultClient } from "./client.ts";
import { mayBeSameMount } from "./paths.ts";
import { vaultSettings } from "./settings.ts";

const minuteMs = 60_000;
const address = "https://vault.test";
const appRole = { AuthMethod: { Type: "approle", Params: { role_id: "consul", secret_id: "s" } } };

class World extends VendorFixture {
  readonly vault = new MockVault(this.clock);

  constructor() {
    super();
    this.services.set(address, this.vault.answer);
  }

  open(settings: JsonObject): Promise<VaultClient> {
    const paths = { Address: address, RootPKIPath: "root", IntermediatePKIPath: "leaves" };
    return VaultClient.open(this, vaultSettings({ ...paths, ...settings }));
  }

  /** Makes a call every minute, and checks that none needed a second attempt. */
  async use(client: VaultClient, minutes: number): Promise<void> {
    for (let minute = 0; minute < minutes; minute += 1) {
      await this.clock.pass(minuteMs);
      await tune(client);
    }
    expect(this.count("tune")).toBe(minutes);
  }

  count(suffix: string): number {
    return this.vault.calls.filter((call) => call.endsWith(suffix)).length;
  }
}

function tune(client: VaultClient): Promise<unknown> {
  return client.write({ path: "sys/mounts/leaves/", namespace: "" }, "tune", {});
}

test.each([
  { role: { ttl: 600, maxTtl: 1_800, type: "service" }, logins: 3, renewals: 9 },
  { role: { ttl: 600, maxTtl: 600, type: "service" }, logins: 10, renewals: 9 },
  { role: { ttl: 600, maxTtl: Infinity, type: "service" }, logins: 1, renewals: 9 },
  { role: { ttl: 600, maxTtl: 1_800, type: "batch" }, logins: 10, renewals: 0 },
] as const)(
  "a $role.type token with a max TTL of $role.maxTtl s is replaced before it expires",
  async ({ role, logins, renewals }) => {
    const world = new World();
    world.vault.role = role;
    const client = await world.open(appRole);
    await world.use(client, 61);
    expect({ logins: world.count("login"), renewals: world.count("renew-self") }).toEqual({
      logins,
      renewals,
    });
    expect(world.complaints).toEqual([]);
    client.stop();
    expect(world.clock.timerCount).toBe(0);
  },
);

test("a renewal with lease_duration 0 leads to a login", async () => {
  const world = new World();
  world.vault.role = { ttl: 600, maxTtl: 400.5, type: "service" };
  await world.use(await world.open(appRole), 8);
  expect(world.count("login")).toBe(2);
});

test("a configured token is renewed, and its max TTL is announced", async () => {
  const world = new World();
  const Token = world.vault.tokens.issue({ ttl: 600, maxTtl: 1_800, type: "service" });
  const client = await world.open({ Token });
  await world.use(client, 29);
  expect(world.complaints[0]).toContain("nears its max TTL");
  await world.clock.pass(2 * minuteMs);
  expect(await rejection(tune(client))).toThrow("Vault returned status 403");
});

test.each<[string, JsonObject]>([
  ["approle", { role_id: "consul", secret_id: "s" }],
  ["userpass", { username: "u", password: "p" }],
  ["cert", {}],
  ["oci", { role: "r" }],
  ["gcp", { role: "r", jwt: "j" }],
  ["aws", { role: "r", pkcs7: "p" }],
])("concurrent calls with a revoked token share one %s login", async (Type, Params) => {
  const world = new World();
  const client = await world.open({ AuthMethod: { Type, Params } });
  world.vault.tokens.revokeAll();
  await Promise.all([tune(client), tune(client), tune(client)]);
  expect(world.vault.logins).toEqual([Params, Params]);
});

test("a denial by policy does not cause a login for every call", async () => {
  const world = new World();
  const client = await world.open(appRole);
  world.vault.denied.add("sys/mounts/leaves/tune");
  await world.clock.pass(minuteMs);
  for (let call = 0; call < 5; call += 1) expect(await rejection(tune(client))).toThrow("permission denied");
  expect(world.count("login")).toBe(2);
});

test("a failed login keeps the old token, and is repeated with the file read anew", async () => {
  const world = new World();
  world.vault.role = { ttl: 3_600, maxTtl: 3_600, type: "batch" };
  Object.assign(world.files, { "/role": "consul", "/secret": "s" });
  const Params = { role_id_file_path: "/role", secret_id_file_path: "/secret" };
  const client = await world.open({ AuthMethod: { Type: "approle", Params } });
  world.files["/secret"] = "used up";
  await world.use(client, 50);
  expect(world.complaints.length).toBeWithin(10, 30);
  world.files["/secret"] = "s";
  world.vault.calls.length = 0;
  await world.use(client, 15);
});

test("the client recovers after Vault was sealed for longer than the lease", async () => {
  const world = new World();
  world.vault.role = { ttl: 300, maxTtl: 3_600, type: "service" };
  const client = await world.open(appRole);
  world.vault.isSealed = true;
  await world.clock.pass(10 * minuteMs);
  world.vault.isSealed = false;
  await world.clock.pass(minuteMs);
  await world.use(client, 2);
});

test("a rate limit quota is waited out", async () => {
  const world = new World();
  const client = await world.open(appRole);
  world.vault.rateLimit = 1;
  await world.finish(tune(client));
  expect(world.count("tune")).toBe(2);
});

test.each([
  { failure: 500, writes: 3, creations: 1 },
  { failure: 504, writes: 3, creations: 1 },
  { failure: "ECONNRESET", writes: 3, creations: 1 },
  { failure: 503, writes: 3, creations: 3 },
  { failure: 501, writes: 1, creations: 1 },
  { failure: "CERT_HAS_EXPIRED", writes: 1, creations: 1 },
])("after $failure, a write is sent $writes times, and one that creates a key $creations", async (row) => {
  const world = new World();
  const client = await world.open(appRole);
  const { failure } = row;
  world.services.set(address, () => {
    if (typeof failure === "number") return { status: failure, body: {} };
    throw new NetworkError(failure, { errno: failure, address: undefined, cause: undefined });
  });
  const attempts = async (call: Promise<unknown>): Promise<number> => {
    expect(await world.finish(rejection(call))).toThrow(String(failure));
    return world.calls.splice(0).length;
  };
  world.calls.length = 0;

  const writes = await attempts(tune(client));
  const creations = await attempts(
    client.createKey({ path: "root/", namespace: "" }, "root/generate/internal", {}),
  );

  expect({ failure, writes, creations }).toEqual(row);
});

test("a standby's redirect is followed with method, token and body", async () => {
  const world = new World();
  world.services.set("https://standby.test", vaultStandby(address));
  await tune(await world.open({ ...appRole, Address: "https://standby.test" }));
  expect(world.vault.calls).toEqual(["PUT auth/approle/login", "PUT sys/mounts/leaves/tune"]);
});

test.each([
  ["https://standby.test", "Vault returned status 307 for auth/token/lookup-self", 2],
  ["http://vault.test", "would cause protocol downgrade", 1],
])("a redirect to %s fails", async (active, problem, requests) => {
  const world = new World();
  world.services.set("https://standby.test", vaultStandby(active));
  expect(await rejection(world.open({ Token: "t", Address: "https://standby.test" }))).toThrow(problem);
  expect(world.calls).toHaveLength(requests);
});

test.each([
  ["", "https://sts.amazonaws.com/", "us-east-1"],
  ["cn-north-1", "https://sts.cn-north-1.amazonaws.com.cn/", "cn-north-1"],
])(
  "each aws login in the region %j is signed with fresh credentials of the instance",
  async (region, url, scope) => {
    const world = new World();
    world.env["AWS_EC2_METADATA_SERVICE_ENDPOINT"] = "http://imds.test";
    world.services.set("http://imds.test", new MockAws(world.clock, scope).metadata);
    const client = await world.open({
      AuthMethod: { Type: "aws", Params: { role: "r", header_value: "id", region } },
    });
    world.vault.tokens.revokeAll();
    await tune(client);
    const [, login = {}] = world.vault.logins;
    expect(login).toMatchObject({ role: "r", iam_http_request_method: "POST", iam_request_url: btoa(url) });
    expect(JSON.parse(atob(String(login["iam_request_headers"])))).toMatchObject({
      "X-Vault-Aws-Iam-Server-Id": ["id"],
      Authorization: [
        expect.stringMatching(
          new RegExp(`Credential=ASIA2/\\d{8}/${scope}/sts/.*;x-vault-aws-iam-server-id,`, "u"),
        ),
      ],
    });
  },
);

test("an aws login runs no program that a file of its parameters names", async () => {
  const world = new World();
  world.files["/f"] = "[default]\ncredential_process = /bin/get";
  const failure = await rejection(world.open({ AuthMethod: { Type: "aws", Params: { filename: "/f" } } }));
  expect(failure).toThrow("credential_process is not run");
});

test("azure and gcp logins take their tokens from the metadata service", async () => {
  const world = new World();
  const compute = { name: "vm", vmScaleSetName: "", resourceGroupName: "g", subscriptionId: "s" };
  // An in-memory mock, like every service in this fixture.
  world.services.set("http://169.254.169.254", ({ path }) => ({
    status: 200,
    body: path.includes("/instance?") ? { compute } : { access_token: path.split("&")[1] },
  }));
  world.services.set("http://metadata.google.internal", ({ path }) => ({
    status: 200,
    body: path.split("?")[1] ?? "",
  }));
  await world.open({ AuthMethod: { Type: "azure", Params: { role: "r", resource: "api" } } });
  await world.open({ AuthMethod: { Type: "gcp", Params: { role: "r", type: "gce" } } });
  expect(world.vault.logins).toEqual([
    {
      role: "r",
      jwt: "resource=api",
      vm_name: "vm",
      vmss_name: "",
      resource_group_name: "g",
      subscription_id: "s",
    },
    { role: "r", jwt: `audience=${encodeURIComponent(`${address}/vault/r`)}&format=full` },
  ]);
});

test.each([
  { status: 404, calls: 3 },
  { status: 410, calls: 3 },
  { status: 429, calls: 3 },
  { status: 500, calls: 3 },
  { status: 400, calls: 1 },
])(
  "after status $status of the metadata service, an azure login makes $calls calls",
  async ({ status, calls }) => {
    const world = new World();
    let count = 0;
    world.services.set("http://169.254.169.254", () => {
      count += 1;
      return { status: count === 1 ? status : 200, body: { access_token: "t" } };
    });
    const opened = world.open({ AuthMethod: { Type: "azure", Params: { role: "r", resource: "api" } } });
    await Promise.allSettled([world.finish(opened)]);
    expect({ calls: count, logins: world.vault.logins.length }).toEqual({
      calls,
      logins: calls === 1 ? 0 : 1,
    });
  },
);

test("stray slashes in the settings do not reach Vault", async () => {
  const world = new World();
  const client = await world.open({ AuthMethod: { ...appRole.AuthMethod, MountPath: "/approle/" } });
  const { root } = vaultSettings({ Token: "t", RootPKIPath: "/a//b", IntermediatePKIPath: "c" });
  expect(root.path).toBe("a/b/");
  await client.write({ ...root, path: `sys/mounts/${root.path}` }, "", {});
  expect(world.vault.calls).toEqual(["PUT auth/approle/login", "PUT sys/mounts/a/b"]);
});

const vaultVariables = {
  VAULT_CACERT: "/env/ca",
  VAULT_CACERT_BYTES: "PEM",
  VAULT_CAPATH: "/env/cas",
  VAULT_CLIENT_CERT: "/env/cert",
  VAULT_CLIENT_KEY: "/env/key",
  VAULT_TLS_SERVER_NAME: "env.test",
  VAULT_SKIP_VERIFY: "1",
  VAULT_HTTP_PROXY: "http://old.test",
  VAULT_PROXY_ADDR: "http://proxy.test",
  VAULT_NAMESPACE: "env",
  VAULT_ADDR: "https://ignored.test",
};

test("VAULT_* variables fill in absent settings; the namespace is that of the token only", async () => {
  const world = new World();
  Object.assign(world.env, vaultVariables);
  await tune(await world.open(appRole));
  expect(world.calls.map(({ headers }) => headers["X-Vault-Namespace"])).toEqual(["env", undefined]);
  expect(world.calls[1]?.connection).toEqual({
    caFile: "/env/ca",
    caPem: "PEM",
    caPath: "/env/cas",
    certFile: "/env/cert",
    keyFile: "/env/key",
    serverName: "env.test",
    skipsVerify: true,
    proxy: "http://proxy.test",
    socketPath: "",
  });
});

test("settings win over VAULT_* variables", async () => {
  const world = new World();
  Object.assign(world.env, vaultVariables);
  const local = {
    CAPath: "/cas",
    CertFile: "/cert",
    KeyFile: "/key",
    TLSServerName: "own",
    Namespace: "own",
  };
  await world.open({ ...appRole, ...local });
  expect(world.calls[0]).toMatchObject({
    headers: { "X-Vault-Namespace": "own" },
    connection: { caFile: "", caPath: "/cas", certFile: "/cert", keyFile: "/key", serverName: "own" },
  });
  expect(world.calls[0]?.connection.caPem).toBeUndefined();
});

test.each(["VAULT_SKIP_VERIFY", "VAULT_CLIENT_CERT"])("an unusable %s is named", async (name) => {
  const world = new World();
  world.env[name] = "x";
  expect(await rejection(world.open(appRole))).toThrow(name);
});

test("a unix:// address names a socket", async () => {
  const world = new World();
  world.services.set("http://localhost", world.vault.answer);
  await world.open({ ...appRole, Address: "unix:///run/vault.sock" });
  expect(world.calls[0]?.connection.socketPath).toBe("/run/vault.sock");
});

test("an aws login prefers a web identity to keys in the environment", async () => {
  const world = new World();
  Object.assign(world.env, { AWS_ACCESS_KEY_ID: "ENV", AWS_SECRET_ACCESS_KEY: "s" });
  world.files["/jwt"] = "j";
  const body = "<AccessKeyId>ROLE</AccessKeyId><SecretAccessKey>s</SecretAccessKey>";
  world.services.set("https://sts.amazonaws.com", () => ({ status: 200, body }));
  const Params = { role_arn: "arn:aws:iam::1:role/r", web_identity_token_file: "/jwt" };
  await world.open({ AuthMethod: { Type: "aws", Params } });
  expect(atob(String(world.vault.logins[0]?.["iam_request_headers"]))).toContain("Credential=ROLE/");
});

test.each([
  [{ namespace: "a", path: "int/" }, { namespace: "", path: "a/int/" }, true],
  [{ namespace: "a/", path: "int/" }, { namespace: "", path: "int/" }, true],
  [{ namespace: "", path: "int/" }, { namespace: "", path: "a/int/" }, false],
])("%j and %j may be one mount: %p", (one, other, expected) => {
  expect(mayBeSameMount(one, other)).toBe(expected);
});
