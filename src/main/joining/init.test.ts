import { expect, test } from "bun:test";
import type { InitOptions } from "../../cli/host.ts";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { wallMs } from "../../lib/clock.ts";
import { StateStore } from "../../state/store/store.ts";
import { SnapshotMeta } from "../../wire/snapshot/archive.ts";
import { loadBackup } from "./backup.ts";
import { initCluster } from "./init.ts";
import { clusterId, joined } from "./testing/cluster.ts";
import { bug, TestMachine, throwBug } from "./testing/machine.ts";
import { registerCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { AclWorld } from "../../server/acl/testing/kit.ts";
import { RegisterRequest } from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { archiveBytesMax } from "../../ports/snapshots.ts";
import { writeArchive } from "../../wire/snapshot/testing/whole-archive.ts";

/** `agent` is a shell command in place of the temporary agent, whose API the machine scripts. */
function init(machine: TestMachine, options: Partial<InitOptions> = {}, agent = "exec sleep 60") {
  machine.write("agent", `#!/bin/sh\n${agent}\n`, 0o700);
  const defaults = { datacenter: undefined, restore: undefined, isEmpty: false };
  return machine.outcome(initCluster(machine.context, { ...defaults, ...options }));
}

test("a clock before the release creates no CA", async () => {
  using machine = await TestMachine.create();
  machine.host.clock.wallMs = () => wallMs(Date.parse("2019-01-01"));
  expect(await init(machine)).toContain("before this release");
});

test("a failed bootstrap resumes with its token, and a server without its data awaits a restore", async () => {
  using machine = await TestMachine.create();
  machine.respond = () => 500;
  expect(await init(machine, {}, "exit 1")).toContain("the bootstrap did not finish");
  const token = machine.read("config/management.token");
  const replies = [403];
  machine.respond = () => replies.shift() ?? {};
  expect(await init(machine)).toStartWith("Created the datacenter dc1");
  expect(machine.requests).toContain("PUT /v1/acl/bootstrap");
  expect(machine.read("config/management.token")).toBe(token);
  expect(await init(machine, { datacenter: "ams" })).toContain("cannot change");
  machine.remove("data");
  expect(await init(machine)).toMatch(/^Start the agent.*awaits a restore/su);
});

test("a backup is refused if it lacks a token of the user's files, or is too large", async () => {
  using machine = await TestMachine.configured('acl { tokens { agent = "revoked" } }');
  const state = Buffer.concat([...stateMachine(new StateStore()).snapshot()]);
  const options = { position: SnapshotMeta.zero, modifiedSeconds: 0 };
  machine.write("backup", await writeArchive(archiveTools, state, options));
  const load = async () => loadBackup(await machine.inspect(), machine.path("backup")).catch(String);
  expect(await load()).toContain("user.hcl, which may have been revoked");
  machine.host.files.size = async () => archiveBytesMax + 1;
  expect(await load()).toContain("is larger than");
  machine.host.files.stream = throwBug;
  expect(await load()).toBe(String(bug));
});

test("a client is not made a server", async () => {
  await using world = await joined();
  expect(await init(world.machine)).toContain("configures a client");
});

test("-empty keeps a log that arrives during the checks, and one in etcd", async () => {
  await using world = await joined("server");
  const { machine } = world;
  let written: Promise<boolean> | undefined;
  machine.host.canConnect = () => (written ??= machine.writeLog(clusterId).then(() => false));
  expect(await init(machine, { isEmpty: true })).toContain("holds a usable log");
  machine.remove("data/raft");
  machine.write("data/etcd-log-id", "id");
  expect(await init(machine, { isEmpty: true })).toContain("-empty rebuilds only a Raft log");
});

test.each([{ isEmpty: true }, { restore: "backup" }])(
  "%j beside a starting agent names that agent",
  async (options) => {
    await using world = await joined("server");
    const { machine } = world;
    machine.write("data/raft/peers.info", "");
    machine.markRunning();
    machine.respond = () => 500;

    const refusal = await init(machine, options);
    expect(refusal).toContain("may still be starting. Repeat the command once it responds, or stop it first");
    expect(refusal).not.toContain("usable log");
    expect(machine.has("data/raft/peers.info")).toBe(true);
  },
);

test("a log without a matching record needs a cluster ID, and a server that confirms it", async () => {
  await using world = await joined("server");
  const { machine } = world;
  for (const name of ["data/cluster-setup", "data/node-id"]) machine.remove(name);
  await machine.writeLog();
  expect(await init(machine)).toContain("another cluster's data");
  machine.remove("data/raft");
  await machine.writeLog(clusterId);
  expect(await init(machine)).toContain("cannot tell whether");
  machine.write("data/known-voters", world.address);
  expect(await init(machine)).toStartWith("The cluster already exists");
  world.script.replies = { HasDNSToken: false };
  expect(await init(machine)).toContain("needs an invitation");
  machine.write("data/cluster-setup", "another CA");
  expect(await init(machine)).toContain("another cluster's data");
});

test.each([
  [undefined, /^Restored.*Restored the datacenter ams/su],
  ["fra", /^Warning: restoring a snapshot of ams as fra/u],
])("-restore with the datacenter %p", async (datacenter, expected) => {
  using machine = await TestMachine.create();
  const { context, store } = new AclWorld();
  const Service = NodeService.make({ ID: "consul", Service: "consul" });
  await propose(
    context.consensus,
    registerCommand,
    RegisterRequest.make({ Datacenter: "ams", Node: "a", Service }),
  );
  const state = Buffer.concat([...stateMachine(store).snapshot()]);
  const options = { position: SnapshotMeta.zero, modifiedSeconds: 0 };
  machine.write("backup", await writeArchive(archiveTools, state, options));
  machine.respond = () => ({});
  expect(await init(machine, { datacenter, restore: machine.path("backup") })).toMatch(expected);
  machine.remove("data");
  expect(await init(machine, { restore: machine.path("backup") })).toMatch(
    / join -token-file=.* CLIENT_ADDRESS/u,
  );
});
