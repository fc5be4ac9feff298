/** One cluster's life with `cluster init` and `cluster join`. Each test builds on the ones before. */
import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { cpSync, existsSync, mkdirSync, rmSync, statSync, symlinkSync, writeFileSync } from "node:fs";
import { createAuthority, createCertificate } from "../../src/runtime/cli/certificates.ts";
import { openJoinChannel } from "../../src/runtime/joining/channel.ts";
import { testAuthority } from "../../src/runtime/tls/testing/authority.ts";
import { startImpostor } from "./impostor.ts";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

setDefaultTimeout(180_000);
const machines = new AsyncDisposableStack();
afterAll(() => machines.disposeAsync());
const first = machines.use(await LocalMachine.create("first"));
const second = machines.use(await LocalMachine.create("second"));
const client = machines.use(await LocalMachine.create("client"));
const init = ["init", "-datacenter=ams", "-bind=127.0.0.1"];
let clientJoin: readonly string[] = [];

test("init makes a server that denies by default, and keeps no bootstrap setting", async () => {
  // The agent's user can make this link, and a token looks like a node ID.
  mkdirSync(first.path("data"), { mode: 0o700 });
  symlinkSync(first.path("config/management.token"), first.path("data/node-id"));
  expect(await first.setUp(init)).toContain("proconsul agent -config-dir=");
  expect(first.read("config/management.token")).not.toContain(first.read("data/node-id"));
  expect(first.read("config/cluster-node.hcl") + first.read("config/cluster-security.hcl")).not.toMatch(
    /bootstrap|initial_management/u,
  );
  expect(statSync(first.path("config/management.token")).mode & 0o777).toBe(0o600);
  await first.start();
  expect(first.output).not.toContain("skipping file");
  expect((await first.fetch("kv/a")).status).toBe(403);
  expect(await first.setUp(init)).toStartWith("0: The cluster already exists");
  const tokens = await (await first.manage(first, "acl/tokens")).text();
  for (const name of ["agent-first", "dns-first"]) expect(tokens).toContain(name);
  clientJoin = await first.invite();
});

test("a server with another CA's certificate, or with a client's name, never sees the secret", async () => {
  const validity = { commonName: "test", days: 1, nowMs: Date.now() };
  const real = { cert: first.read("config/tls/ca.pem"), key: first.read("config/tls/ca-key.pem") };
  const other = await createAuthority({ ...validity, commonName: "other", permittedDnsNames: [], uris: [] });
  const invitation = clientJoin.at(-1) ?? "";
  for (const [authority, name] of [
    [other, "server.ams.consul"],
    [real, "client.ams.consul"],
  ] as const) {
    const pair = await createCertificate({
      ...validity,
      authority,
      dnsNames: [name],
      ipAddresses: [],
      roles: [],
    });
    await using impostor = await startImpostor(pair, first.port + 1);
    expect(await client.setUp(["join", `-address=${impostor.address}`, invitation])).toMatch(/^1: .*x509/su);
    expect(impostor.received()).toContain("Cluster.Describe");
    expect(impostor.received()).not.toContain(invitation.slice(-64));
  }
});

test("the join channel trusts an intermediate CA without its root", async () => {
  const authority = await testAuthority(first.path("intermediate"), true);
  const trust = { authority: first.read("intermediate/ca.pem"), serverName: "server.ams.consul" };
  await using server = await startImpostor(await authority.issue([trust.serverName]), first.port + 1);
  const port = Number(server.address.split(":")[1]);
  const connection = await openJoinChannel({ host: "127.0.0.1", port }, trust);
  expect(connection.remote.port).toBe(port);
  connection.destroy();
});

test("a conflict names its file and keys, and spends no use", async () => {
  const path = second.path("config/old.hcl");
  writeFileSync(path, 'bootstrap_expect = 3\ndatacenter = "dc1"');
  expect(await second.setUp(clientJoin)).toContain(`${path}: bootstrap_expect, datacenter`);
  rmSync(path);
});

test("a client resumes with a used invitation, and a server becomes a voter", async () => {
  expect(await client.setUp(clientJoin)).toStartWith("0:");
  rmSync(client.path("config/cluster-security.hcl"));
  expect(
    await client.setUp([...clientJoin.slice(0, -1), "-"], `Run:\n${clientJoin.join(" ")}\nDone\n`),
  ).toStartWith("0: Configured");
  expect(existsSync(client.path("config/tls/ca-key.pem"))).toBe(false);
  expect(client.read("config/cluster-node.hcl")).toContain("use_cache = true");
  expect(await second.setUp([...(await first.invite("-server")), "-bind", "127.0.0.1"])).toStartWith("0:");
  await Promise.all([client.start(), second.start()]);
  await client.until("a write", async () => (await first.manage(client, "kv/a", "kept")).ok);
});

test("a follower knows an agent token that was just created", async () => {
  const NodeIdentities = [{ NodeName: "second", Datacenter: "ams" }];
  for (let round = 0; round < 5; round++) {
    const SecretID = crypto.randomUUID();
    await first.manage(second, "agent/token/agent", JSON.stringify({ Token: SecretID }));
    await first.manage(first, "acl/token", JSON.stringify({ SecretID, NodeIdentities }));
    expect(await (await first.manage(second, "agent/security")).text()).not.toContain("is unknown");
  }
});

test("after a total loss, init and a snapshot bring back an untouched client", async () => {
  const snapshot = await first.saveSnapshot();

  await second.kill();
  const restored = machines.use(await LocalMachine.create("second"));
  cpSync(second.path("config"), restored.path("config"), { recursive: true });
  expect(await restored.setUp(init)).toContain("from retry_join, is running");

  await first.kill();
  const id = first.read("data/node-id");
  rmSync(first.path("data"), { recursive: true });
  expect(await first.setUp(init)).toMatch(/invite -server -node=first.*Kept the CA/su);
  expect(first.read("data/node-id")).toBe(id);

  await first.start();
  expect(await (await first.manage(first, "snapshot", snapshot)).text()).toBe("");

  expect((await first.manage(first, `agent/join/127.0.0.1:${client.port + 2}`, "")).status).toBe(200);
  await client.until(
    "the key",
    async () => (await (await first.manage(client, "kv/a?raw")).text()) === "kept",
  );

  await first.manage(client, "agent/service/register", '{"Name":"web"}');
  await client.until("the service", async () =>
    (await (await first.manage(first, "health/service/web?passing")).text()).includes("client"),
  );
});

test("another cluster's data is refused", async () => {
  await using other = await LocalMachine.create("other");
  for (const name of ["data/raft", "data/node-id"])
    cpSync(second.path(name), other.path(name), { recursive: true });
  expect(await other.setUp(init)).toContain("holds another cluster's data");
  expect(existsSync(other.path("config/tls"))).toBe(false);
});
