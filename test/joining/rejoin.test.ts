/** Repeated `cluster init` and `cluster join` on healthy and broken members. Each test builds on the ones before. */
import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { randomBytes } from "node:crypto";
import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { LocalMachine } from "./local-machine.ts";

setDefaultTimeout(180_000);
const machines = new AsyncDisposableStack();
afterAll(() => machines.disposeAsync());
const server = machines.use(await LocalMachine.create("server"));
const client = machines.use(await LocalMachine.create("client"));
const oldKeyring = JSON.stringify([randomBytes(32).toString("base64")]);
let [used, unused]: [readonly string[], readonly string[]] = [[], []];

async function revoke(name: string): Promise<void> {
  const tokens = (await (await server.manage(server, "acl/tokens")).json()) as Record<string, string>[];
  const headers = { "X-Consul-Token": server.read("config/management.token").trim() };
  for (const { AccessorID } of tokens.filter(({ Name }) => Name === name))
    await server.fetch(`acl/token/${AccessorID}`, { method: "DELETE", headers });
}

test("a healthy member changes nothing", async () => {
  expect(await server.setUp(["init", "-bind=127.0.0.1", "-format=json"])).toMatch(/^0: .*"Changed": true/su);
  await server.start();
  [used, unused] = [await server.invite(), await server.invite("-node=client")];
  expect(await client.setUp(used)).toStartWith("0: Configured");
  await client.start();
  expect(await client.setUp([...unused, "-format=json"])).toMatch(/^0: (?!.*Warning).*"Changed": false/su);
  expect(await client.setUp([...used, "-bind=127.0.0.2"])).toMatch(/^1: .*stop it first/u);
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
  expect(await client.setUp([...used, "-bind=192.0.2.1"])).toMatch(/^1: .*cannot listen/u);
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

test("init accepts a member's log without its own record", async () => {
  rmSync(server.path("data/cluster-setup"));
  expect(await server.setUp(["init"])).toStartWith("0: The cluster already exists");
});
