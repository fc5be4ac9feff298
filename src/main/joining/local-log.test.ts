import { expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { writeLogId } from "../../runtime/etcd/marker.ts";
import { foreignData, inspectLog } from "./local-log.ts";
import type { Machine } from "./machine.ts";
import { newProgress, saveProgress } from "./progress.ts";
import { rejection } from "../../lib/testing/rejection.ts";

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
