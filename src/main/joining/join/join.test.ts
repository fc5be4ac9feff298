import { expect, spyOn, test } from "bun:test";
import { joinRefused } from "../../../domain/errors/codes.ts";
import { systemNet } from "../../../runtime/net/system-net.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import { invited, joined, otherAuthority } from "../testing/cluster.ts";
import { bug, throwBug } from "../testing/machine.ts";

test("a mistaken command, another cluster and a wrong clock write nothing", async () => {
  await using world = await invited();
  const { join, script, machine } = world;
  expect(await join({ invitation: "pci1:client" })).toContain("is incomplete");
  expect(await join({ isServer: true })).toContain("remove -server");
  expect(await join({ addresses: [] })).toContain("with -address");
  expect(await join({ caHash: "0".repeat(64) })).toContain("belongs to another cluster");
  script.skewMs = 600_000;
  expect(await join()).toContain("behind the server's");
  using _ = spyOn(systemNet, "resolve").mockRejectedValue(bug);
  expect(await join()).toBe(String(bug));
  expect(machine.has("data")).toBe(false);
});

test("a refusal is final, but another failure is worth a repeat", async () => {
  await using world = await invited();
  world.script.onJoin = () => Promise.reject(new RpcError(`${joinRefused.text}: used up`));
  expect(await world.join()).toMatch(/^.*used up$/u);
  world.script.onJoin = () => Promise.reject(new RpcError("busy"));
  expect(await world.join()).toMatch(/Repeat the command.*busy/su);
});

test("retry_join keeps a cloud query as it is", async () => {
  await using world = await invited();
  await world.join({ addresses: [world.address, "provider=none"] });
  expect(world.machine.read("config/cluster-node.hcl")).toContain('["provider=none","127.0.0.1:1"]');
});

test("a member stays as it is, keeps its role, and needs the invitation for another name", async () => {
  await using world = await joined();
  expect(await world.join()).toStartWith("This machine has already joined");
  expect(await world.join({ id: "c".repeat(12), role: "server" })).toContain("in another role");
  world.machine.flags.node = "db";
  world.script.onJoin = () => Promise.reject(new RpcError("used up"));
  expect(await world.join()).toContain('has joined as "web"');
});

test("a running member takes new tokens without a restart, and keeps its keyring", async () => {
  await using world = await joined();
  const { machine, script, join } = world;
  const key = (await machine.inspect()).previous.text("encrypt");
  machine.write("data/serf/local.keyring", JSON.stringify([key]));
  machine.write("data/acl-tokens.json", "damaged");
  machine.markRunning();
  script.replies = { HasDNSToken: false };
  expect(await join()).toMatch(/^Configured.*healthy client/su);
  expect(machine.requests).toContain("PUT /v1/agent/token/dns");
  machine.respond = throwBug;
  expect(await join()).toBe(String(bug));
});

test("a member's record does not admit another cluster's log", async () => {
  await using world = await joined("server");
  await world.machine.writeLog(crypto.randomUUID());
  world.machine.remove("config/tls/ca-key.pem");
  expect(await world.join()).toContain("holds another cluster's data");
});

test("a log that arrives during the checks is noticed", async () => {
  await using world = await invited("server");
  let written: Promise<void> | undefined;
  world.script.onDescribe = () => (written ??= world.machine.writeLog());
  expect(await world.join()).toContain("holds another cluster's data");
});

test("a server of a cluster on etcd fails until it has the settings, or has run with them", async () => {
  await using world = await invited("server");
  const { machine, script, join } = world;
  script.replies = { ExternalLog: "etcd" };
  for (const output of [await join(), await join()]) expect(output).toContain("cannot join yet");
  machine.write("config/etcd.hcl", 'consensus = "etcd"\netcd { endpoints = ["http://127.0.0.1:1"] }');
  expect(await join()).toMatch(/already joined.*Start the agent/su);
  machine.remove("config/etcd.hcl");
  machine.write("data/etcd-log-id", "id");
  expect(await join()).toContain("Start the agent");
});

test("a client of a cluster on etcd needs no further settings", async () => {
  await using world = await invited();
  world.script.replies = { ExternalLog: "etcd" };
  for (const output of [await world.join(), await world.join()]) expect(output).toContain("Start the agent");
});

test("a new -address enters retry_join once, unless a server with a leader responds", async () => {
  await using world = await joined("server");
  const { machine, script, join, address, port } = world;
  const moved = `127.0.0.2:${port}`;
  script.replies = { HasLeader: true, RetryJoin: ["127.0.0.1:2"] };
  await join({ addresses: [address, moved] });
  expect(machine.read("config/cluster-node.hcl")).not.toContain("127.0.0.2");
  const addresses = [moved, "provider=none"];
  expect(await join({ addresses })).toStartWith("Updated");
  expect(machine.read("config/cluster-node.hcl")).toContain('"127.0.0.1:2","127.0.0.2:1","provider=none"]');
  expect(await join({ addresses })).toContain("No file has changed");
  expect(await join({ addresses: [moved, `127.0.0.3:${port}`] })).toStartWith("Updated");
});

test("a stopped client chooses its cluster again only after a server has accepted it", async () => {
  await using world = await joined();
  const { machine, script, join, address, port } = world;
  const keepsChoice = async (at: string): Promise<boolean> => {
    machine.write("data/cluster-id", "id");
    await join({ addresses: [at] });
    return machine.read("data/cluster-id") === "id";
  };
  expect(await keepsChoice(address)).toBe(false);
  expect(await keepsChoice(`127.0.0.2:${port}`)).toBe(true);
  script.replies = { HasDNSToken: false };
  expect(await keepsChoice(address)).toBe(false);
  script.onJoin = () => Promise.reject(new RpcError("used up"));
  expect(await keepsChoice(address)).toBe(true);
});

test.each([
  [{}, 1],
  [{ Status: 4 }, 0],
  [{ Addr: "127.0.0.2" }, 0],
  [{ Tags: {} }, 0],
])("a running client joins the accepting server only within its own pool: %j", async (changes, count) => {
  await using world = await joined();
  const { machine, join, port } = world;
  const { respond } = machine;
  const member = { Addr: "127.0.0.1", Port: 1, Status: 1, Tags: { port: `${port}` }, ...changes };
  machine.respond = (request) => (request.target.endsWith("/members") ? [member] : respond(request));
  machine.markRunning();
  expect(await join()).toContain("healthy client");
  expect(machine.requests.filter((one) => one.startsWith("PUT /v1/agent/join/"))).toHaveLength(count);
});

test("another CA marks another cluster, unless the cluster ID is the same", async () => {
  await using world = await joined();
  const { machine, join } = world;
  machine.write("config/tls/ca.pem", otherAuthority.cert);
  expect(await join({ id: "c".repeat(12) })).toStartWith("Configured");
  machine.write("config/tls/ca.pem", otherAuthority.cert);
  machine.remove("data/cluster-setup");
  expect(await join()).toContain("another cluster's configuration");
});
