/** Repeated `cluster init` and `cluster join` on healthy and broken members. Each test builds on the ones before. */
import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { generateKeyPairSync, randomBytes } from "node:crypto";
import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

setDefaultTimeout(180_000);
const machines = new AsyncDisposableStack();
afterAll(() => machines.disposeAsync());
const server = machines.use(await LocalMachine.create("server"));
const client = machines.use(await LocalMachine.create("client"));
const nodeFile = "config/cluster-node.hcl";
const oldKeyring = JSON.stringify([randomBytes(32).toString("base64")]);
let [used, unused]: [readonly string[], readonly string[]] = [[], []];

async function revoke(name: string): Promise<void> {
  const tokens = (await (await server.manage(server, "acl/tokens")).json()) as Record<string, string>[];
  const headers = { "X-Consul-Token": server.read("config/management.token").trim() };
  for (const { AccessorID } of tokens.filter(({ Name }) => Name === name))
    await server.fetch(`acl/token/${AccessorID}`, { method: "DELETE", headers });
}

/** Replaces or adds a file until the end of the scope. */
function edit(machine: LocalMachine, name: string, change: (text: string) => string): Disposable {
  const path = machine.path(name);
  const old = existsSync(path) ? machine.read(name) : undefined;
  writeFileSync(path, change(old ?? ""));
  return { [Symbol.dispose]: () => (old === undefined ? rmSync(path) : writeFileSync(path, old)) };
}

test("a healthy member changes nothing", async () => {
  expect(await server.setUp(["init", "-bind=127.0.0.1", "-format=json"])).toMatch(/^0: .*"Changed": true/su);
  await server.start();
  [used, unused] = [await server.invite(), await server.invite("-node=client")];
  expect(await client.setUp(used)).toStartWith("0: Configured");
  await client.start();
  expect(await client.setUp([...unused, "-format=json"])).toMatch(/^0: (?!.*Warning).*"Changed": false/su);
  expect(await client.setUp([...used, "-bind=127.0.0.2"])).toMatch(/^1: .*stop it first/su);
});

test("the only server takes new tokens while it runs", async () => {
  await revoke("dns-server");
  expect(await server.setUp(["init"])).toMatch(/^1: .*DNS token.*invite -server -node=server/su);
  expect(await server.setUp(await server.invite("-server", "-node=server"))).toMatch(
    /^0: Configured.*healthy/su,
  );
});

test("a new address takes effect, and a new name or a foreign address is refused", async () => {
  await client.kill();
  expect(await client.setUp([...used, "-node=other"])).toMatch(/^1: .*has joined as "client"/su);
  expect(await client.setUp([...used, "-bind=192.0.2.1"])).toMatch(/^1: .*cannot listen/su);
  expect(await client.setUp([...used, "-bind=0.0.0.0", "-advertise=127.0.0.1"])).toStartWith("0: Updated");
  expect(await client.setUp([...used, "-bind=127.0.0.1"])).toStartWith("0: Updated");
  expect(client.read("config/cluster-node.hcl")).not.toMatch(/advertise|Detected/u);
});

test("a stale keyring and stored tokens are replaced, but revoked tokens need a new invitation", async () => {
  writeFileSync(client.path("data/serf/local.keyring"), oldKeyring);
  expect(await client.setUp(used)).toStartWith("0: Moved serf/local.keyring");
  writeFileSync(client.path("data/acl-tokens.json"), '{"agent":"anonymous","replication":"kept"}');
  await revoke("agent-client");
  expect(await client.setUp(used)).toMatch(/^1: .*its agent token.*invite -node=client/su);
  expect(await client.setUp(unused)).toStartWith("0: Configured");
  expect(client.read("data/acl-tokens.json")).toBe('{"replication":"kept"}');
});

test("a client joins after its agent wrote an old keyring to an empty disk", async () => {
  rmSync(client.path("data"), { recursive: true });
  mkdirSync(client.path("data/serf"), { recursive: true });
  writeFileSync(client.path("data/serf/local.keyring"), oldKeyring);
  expect(await client.setUp(await server.invite("-node=client"))).toStartWith("0: Moved serf/local.keyring");
  await client.start();
});

test("a taken port is found before the agent must stop", async () => {
  using _ = edit(server, "config/https.hcl", () => `ports { https = ${client.port} }`);
  using _node = edit(server, nodeFile, (text) => `${text}addresses { https = "127.0.0.2" }`);
  expect(await server.setUp(["init", "-https"])).toMatch(/^1: .*cannot listen/su);
});

test("another CA key is stale", async () => {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  using _ = edit(server, "config/tls/ca-key.pem", () =>
    String(privateKey.export({ type: "pkcs8", format: "pem" })),
  );
  expect(await server.setUp(["init"])).toMatch(/^1: .*matches no CA/su);
});

test("a running client that knows no live server gets the new ones", async () => {
  await client.kill();
  for (const name of ["known-servers", "serf/local.snapshot"])
    rmSync(client.path(`data/${name}`), { force: true });
  writeFileSync(client.path(nodeFile), client.read(nodeFile).replace(/^retry_join.*/mu, ""));
  await client.start(`agent/self?token=${client.read("config/recovery.token").trim()}`);
  unused = await server.invite();
  expect(await client.setUp(unused)).toMatch(/^1: .*stop it first/su);
  await client.kill();
  expect(await client.setUp(unused)).toStartWith("0: Updated");
});

test("a default yields to a later setting of the user", async () => {
  using _ = edit(client, "config/agent.hcl", () => "dns_config { use_cache = false }");
  expect(await client.setUp(unused)).toStartWith("0: Updated");
  expect(client.read(nodeFile)).not.toContain("use_cache");
});

test("an address of unknown origin is not replaced while it is down", async () => {
  using _ = edit(client, nodeFile, (text) =>
    text.replaceAll(/^#.*/gmu, "").replace(/bind_addr.*/u, 'bind_addr = "192.0.2.1"'),
  );
  expect(await client.setUp(unused)).toMatch(/^1: .*cannot listen.*-bind/su);
  expect(await client.setUp([...unused, "-bind=127.0.0.1"])).toStartWith("0: Updated");
});

test("behind a wildcard, only an agent that advertises another address must stop", async () => {
  expect(await client.setUp([...unused, "-bind=0.0.0.0", "-advertise=127.0.0.1"])).toStartWith("0:");
  await client.start();
  for (const [address, outcome] of [
    ["127.0.0.2", "stop it first"],
    ["127.0.0.1", "0: Updated"],
  ] as const) {
    const moved = `advertise_addr = "${address}"\n# Detected 127.0.0.9 on lo. If it is gone`;
    using _ = edit(client, nodeFile, (text) => text.replace(/advertise_addr.*/u, moved));
    expect(await client.setUp(unused)).toContain(outcome);
  }
});

test("init accepts a member's log without its own record", async () => {
  rmSync(server.path("data/cluster-setup"));
  expect(await server.setUp(["init"])).toStartWith("0: The cluster already exists");
});

test("another node's token is stale, which does not make the log foreign", async () => {
  const [, agent] = /agent = "(.+)"/u.exec(client.read("config/cluster-security.hcl")) ?? [];
  using _ = edit(server, "data/acl-tokens.json", () => JSON.stringify({ agent }));
  expect(await server.setUp(["init"])).toMatch(/^1: .*its agent token/su);
});

test("init keeps an unconfirmed log with a warning, unless it is the only voter", async () => {
  await server.kill();
  expect(await server.setUp(["init"])).toMatch(/^1: .*cannot tell whether/su);
  writeFileSync(server.path("data/known-voters"), `127.0.0.1:${client.port + 1}\n`);
  expect(await server.setUp(["init"])).toMatch(/^0: .*no server has confirmed/su);
});
