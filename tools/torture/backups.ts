/**
 * Runs a snapshot agent beside each server during the faults. Afterwards, restores every backup and compares its keys
 * with the versions that clients read, whose indexes say on which side of the backup they lie.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, createReadStream, mkdirSync, openSync, readdirSync } from "node:fs";
import { join } from "node:path";
import type { Operation, Seen } from "../../sim/histories/history.ts";
import { readSnapshotState } from "../../src/client/operator/snapshot-archive.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { program } from "../harness/program.ts";
import { eventually } from "../harness/programs.ts";
import { managementSecret, type Servers } from "./servers.ts";
import { stateMachine } from "../../src/fsm/state-machine.ts";
import { kvs } from "../../src/state/kv/tables.ts";

/** Covers the longest backoff, and the TTL of a session that still holds the lock. */
const resumeMsMax = 120_000;

export interface BackupVerdict {
  readonly count: number;
  readonly violations: readonly string[];
}

export interface Backups extends AsyncDisposable {
  /** Waits for a further backup. Rejects if the snapshot agents do not resume. */
  awaitNext(): Promise<void>;
  /** Stops the snapshot agents first. */
  judge(operations: readonly Operation[]): Promise<BackupVerdict>;
}

/** Keeps the backups and the agents' log in `folder`. */
export function startBackups(
  servers: Servers,
  { folder, hasAcls }: { readonly folder: string; readonly hasAcls: boolean },
): Backups {
  const path = join(folder, "backups");
  mkdirSync(path, { recursive: true });
  const log = openSync(join(folder, "snapshot-agents.log"), "a");
  const agents = servers.numbers().map((number) => {
    const flags = [
      `-http-addr=${servers.endpoint(number).address}:8500`,
      `-local-path=${join(path, String(number))}`,
      // Each leads alone, and every second one saves from its own server. That gives backups during more faults.
      `-lock-key=backups/${number}`,
      `-stale=${number % 2 === 0}`,
      "-max-failures=0",
      "-interval=1s",
      "-retain=0",
      ...(hasAcls ? [`-token=${managementSecret}`] : []),
    ];
    const child = spawn(program, ["snapshot", "agent", ...flags], { stdio: ["ignore", log, log] });
    return { child, ended: once(child, "exit") };
  });
  closeSync(log);
  const stop = async (): Promise<void> => {
    for (const { child } of agents) child.kill("SIGTERM");
    await Promise.all(agents.map(({ ended }) => ended));
  };
  const list = (): readonly string[] =>
    readdirSync(path, { recursive: true, encoding: "utf8" }).filter((name) => name.endsWith(".snap"));
  return {
    [Symbol.asyncDispose]: stop,
    awaitNext: async () => {
      const before = list().length;
      await eventually(
        async () => list().length,
        (count) => count > before,
        resumeMsMax,
      );
    },
    judge: async (operations) => {
      const violations = agents.flatMap(({ child }) =>
        child.exitCode === null ? [] : [`a snapshot agent exited with ${child.exitCode}`],
      );
      await stop();
      const names = list();
      for (const name of names) {
        const { index, state } = await readSnapshotState(createReadStream(join(path, name)));
        violations.push(
          ...contradictions(restoredKeys(state), index, operations).map(
            (text) => `${name} at ${index}: ${text}`,
          ),
        );
      }
      return { count: names.length, violations };
    },
  };
}

function restoredKeys(state: Uint8Array): ReadonlyMap<string, Seen> {
  const store = new StateStore();
  stateMachine(store).restore(state);
  return new Map(
    kvs.all(store).map(({ Key, Value, ModifyIndex, CreateIndex, LockIndex, Session }) => [
      Key,
      {
        value: Buffer.from(Value ?? []).toString(),
        modifyIndex: ModifyIndex,
        createIndex: CreateIndex,
        lockIndex: LockIndex,
        session: Session,
      },
    ]),
  );
}

/** Lists the reads that the keys of a backup at `index` contradict. */
export function contradictions(
  keys: ReadonlyMap<string, Seen>,
  index: number,
  operations: readonly Pick<Operation, "key" | "result">[],
): readonly string[] {
  const found = new Set(
    [...keys].flatMap(([key, { modifyIndex }]) =>
      modifyIndex > index ? [`${key} is from the later index ${modifyIndex}`] : [],
    ),
  );
  for (const { key, result } of operations) {
    const seen = result.kind === "read" ? result.seen : undefined;
    if (seen === undefined) continue;
    const saved = keys.get(key);
    // A key that was created before the backup and modified after it existed at its index.
    if (seen.createIndex <= index && seen.modifyIndex > index && saved?.createIndex !== seen.createIndex)
      found.add(`${key} is missing`);
    if (saved === undefined || seen.modifyIndex > index) continue;
    if (saved.modifyIndex < seen.modifyIndex) found.add(`${key} lacks the write at ${seen.modifyIndex}`);
    if (saved.modifyIndex === seen.modifyIndex && !Bun.deepEquals(saved, seen))
      found.add(`${key} differs from what was read at ${seen.modifyIndex}`);
  }
  return [...found];
}
