import { expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeLogId } from "../../runtime/etcd/marker.ts";
import { foreignData, inspectLog, setDataAside } from "./local-log.ts";
import type { Machine } from "./machine.ts";
import { newProgress, saveProgress } from "./progress.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { clusterId, invited } from "./testing/cluster.ts";
import { TestMachine } from "./testing/machine.ts";

test("a log in etcd is usable only after a completed setup", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "local-log-"));
  const files = { exists: (path: string) => Promise.resolve(existsSync(path)) };
  const machine = { host: { files }, dataDir, configDir: "/config" } as Machine;
  try {
    await writeLogId(dataDir, "id");
    expect(await rejection(inspectLog(machine))).toThrow("only Raft. Edit the files in /config");
    await saveProgress(machine, { ...newProgress("", "init"), completedBy: "init" });
    expect(await inspectLog(machine)).toMatchObject({ kind: "usable" });
  } finally {
    rmSync(dataDir, { recursive: true });
  }
});

test("the log of an agent that does not respond is not called another cluster's", () => {
  const machine = { host: { clock: { wallMs: () => 0 } }, dataDir: "/data" } as unknown as Machine;
  expect(foreignData(machine, { kind: "usable" }).message).toContain("stop it first");
  const identity = { ClusterID: "", LastIndex: 5 };
  expect(foreignData(machine, { kind: "usable", identity }).message).toContain("another cluster's data");
});

test("a stopped server's log is usable, damaged, or awaits a restore", async () => {
  using machine = await TestMachine.create();
  const inspect = async () => inspectLog(await machine.inspect());
  await machine.writeLog(clusterId);
  expect(await inspect()).toEqual({ kind: "usable", identity: { ClusterID: clusterId, LastIndex: 3 } });
  machine.remove("data/raft/log");
  for (const name of ["data/known-voters", "data/raft/peers.info"]) machine.write(name, "");
  expect(await inspect()).toEqual({ kind: "damaged" });
  machine.write("data/raft/awaits-restore", "");
  expect(await inspect()).toEqual({ kind: "awaits-restore" });
});

test("a running server that fails counts as having a log, and one without HTTP reports it over RPC", async () => {
  using machine = await TestMachine.configured();
  const inspect = async () => inspectLog(await machine.inspect());
  machine.markRunning();
  machine.respond = () => 500;
  expect(await inspect()).toEqual({ kind: "none" });
  machine.write("data/raft/peers.info", "");
  expect(await inspect()).toEqual({ kind: "usable" });
  await using server = await invited();
  machine.write("config/ports.hcl", `ports { http = -1, server = ${server.port} }`);
  expect(await inspect()).toMatchObject({ identity: { ClusterID: clusterId } });

  server.script.replies = { LastIndex: 0 };
  expect(await inspect()).toEqual({ kind: "none" });
});

test("missing files are not set aside", async () => {
  using machine = await TestMachine.create();
  await setDataAside(await machine.inspect(), ["raft"]);
  expect([machine.has("data"), machine.lines]).toEqual([false, []]);
});
