/** Recoveries of a cluster from `cluster init`. Each test builds on the ones before. */
import { afterAll, expect, setDefaultTimeout, test } from "bun:test";
import { execSync } from "node:child_process";
import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { readKnownVoters } from "../../src/runtime/raft-store/known-voters.ts";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

setDefaultTimeout(180_000);
const machines = new AsyncDisposableStack();
afterAll(() => machines.disposeAsync());
const first = machines.use(await LocalMachine.create("first"));
const second = machines.use(await LocalMachine.create("second"));
const init = ["init", "-datacenter=ams", "-bind=127.0.0.1"];
const restore = [...init, `-restore=${first.path("backup.snap")}`];

function followAdvice(output: string): void {
  for (const command of output.match(/^ {2}mkdir .*/gmu) ?? []) execSync(command);
}

function untilKept(machine: LocalMachine, manager = machine): Promise<void> {
  return machine.until(
    "the key",
    async () => (await (await manager.manage(machine, "kv/a?raw&stale")).text()) === "kept",
  );
}

test("-restore and -empty keep a usable log, and refuse beside a known server", async () => {
  await first.setUp(init);
  await first.start();
  await first.manage(first, "kv/a", "kept");
  writeFileSync(first.path("early.snap"), Buffer.from(await first.saveSnapshot()));

  await second.setUp(await first.invite("-server"));
  await second.start();
  writeFileSync(first.path("backup.snap"), Buffer.from(await first.saveSnapshot()));
  // The file follows a promotion within a second. It is padded, so it is not empty before.
  await first.until("the voter's record", async () => readKnownVoters(first.path("data"))?.length === 1);
  expect(await second.setUp(init)).toStartWith("0: The cluster already exists");

  await first.kill();
  const refusal = await first.setUp(restore);
  expect(refusal).toContain("holds a usable log");
  followAdvice(refusal);
  expect(await first.setUp(init)).toStartWith("0: The cluster already exists");

  // The record of an interrupted command of 0.6.
  writeFileSync(first.path("data/cluster-setup"), first.read("data/cluster-setup").replace(/^init$/gmu, ""));
  expect(await first.setUp(init)).toMatch(/^0: .*awaits a restore/su);
  expect(await first.setUp([...init, "-empty"])).toContain("from the data directory, is running");

  rmSync(first.path("data"), { recursive: true });
  expect(await first.setUp(restore)).toMatch(/from the snapshot, is running.*restore-drill/su);
});

test("a server that awaits its restore refuses applications, and a restore beside a survivor", async () => {
  await first.setUp(init);
  await first.start();
  for (const path of ["kv/a?stale", "snapshot", "agent/diagnose"])
    expect(await (await first.manage(first, path)).text()).toContain("awaits a restore");
  const refusal = await first.manage(
    first,
    "snapshot",
    Uint8Array.from(readFileSync(first.path("backup.snap"))).buffer,
  );
  expect(await refusal.text()).toContain("has a log. Nothing was restored");
  await Promise.all([first.kill(), second.kill()]);
});

test("-restore verifies first, replaces a damaged log, and makes the tokens that the snapshot lacks", async () => {
  rmSync(second.path("data/raft/log"), { recursive: true });
  const [files, security] = [readdirSync(second.path("data")), second.read("config/cluster-security.hcl")];
  expect(await second.setUp([...init, `-restore=${first.path("config/own.hcl")}`])).toContain(
    "cannot restore",
  );
  const revoked = crypto.randomUUID();
  writeFileSync(second.path("config/tokens.hcl"), `acl { tokens { agent = "${revoked}" } }`);
  expect(await second.setUp(restore)).toContain("tokens.hcl, which may have been revoked");
  rmSync(second.path("config/tokens.hcl"));
  expect(readdirSync(second.path("data"))).toEqual(files);
  writeFileSync(second.path("config/management.token"), revoked);
  expect(await second.setUp([...init, `-restore=${first.path("early.snap")}`])).toMatch(
    /^0: .*Moved raft.*raised the index/su,
  );
  expect(second.read("config/management.token")).not.toContain(revoked);
  expect(second.read("config/cluster-security.hcl")).not.toBe(security);
  await second.start();
  await untilKept(second);
  expect(await (await second.manage(second, "acl/tokens")).text()).toContain("agent-second");
});

test("join takes a server that awaits its restore, under a new node ID", async () => {
  const id = first.read("data/node-id");
  writeFileSync(first.path("data/acl-bootstrap-reset"), "1");
  expect(await first.setUp(await second.invite("-server", "-node=first"))).toStartWith("0:");
  expect(readdirSync(first.path("data"))).not.toContain("acl-bootstrap-reset");
  expect(first.read("data/node-id")).not.toBe(id);
  await first.start();
  await untilKept(first, second);
});

test("after -empty, join refuses an old server's log until it is moved aside, and spends no use", async () => {
  await Promise.all([first.kill(), second.kill()]);
  rmSync(second.path("data/raft"), { recursive: true });
  expect(await second.setUp([...init, "-empty"])).toStartWith("0:");
  await second.start();
  expect((await second.manage(second, "kv/a")).status).toBe(404);
  const join = await second.invite("-server", "-node=first");
  await first.start("status/peers");
  expect(await first.setUp(join)).toContain("holds another cluster's data");
  await first.kill();
  const refusal = await first.setUp(join);
  expect(new Set(refusal.match(/cluster ID [\da-f-]+(?=, last index \d)/gu)).size).toBe(2);
  followAdvice(refusal);
  expect(await first.setUp(join)).toStartWith("0: Configured");
});

test("join recognizes its cluster on a machine with an earlier CA, and no other", async () => {
  const forget = (pattern: RegExp): void => {
    writeFileSync(first.path("config/tls/ca.pem"), "");
    writeFileSync(
      first.path("data/cluster-setup"),
      first.read("data/cluster-setup").replace(pattern, "other"),
    );
  };
  forget(/^.+/u);
  expect(await first.setUp(await second.invite("-server", "-node=first"))).toStartWith("0: Configured");
  forget(/.+\n$/u);
  const join = await second.invite("-server", "-node=first");
  const refusal = await first.setUp(join);
  expect(refusal).toContain("another cluster's configuration");
  followAdvice(refusal);
  expect(await first.setUp(join)).toStartWith("0: Configured");
});
