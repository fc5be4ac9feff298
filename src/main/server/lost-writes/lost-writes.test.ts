import { describe, expect, test } from "bun:test";
import { mkdirSync } from "node:fs";
import { basename, join } from "node:path";
import { logIndex, term } from "../../../domain/log-index.ts";
import { restoreMark, withFork } from "../../../domain/checksums/log-checksums.ts";
import { termStartsKey, timeOriginKey } from "../../../domain/well-known-names.ts";
import { encodeCommand } from "../../../fsm/propose.ts";
import { systemMetadataCommand } from "../../../fsm/system-commands.ts";
import { entryType } from "../../../raft/core/entry.ts";
import type { Stores } from "../../../raft/node/stored-log.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../../wire/structs/operator.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import { silentLog } from "../../../lib/log.ts";
import { ManualClock } from "../../../lib/testing/manual-clock.ts";
import type { ConsensusStatus } from "../../../ports/consensus.ts";
import { MemoryLogStore } from "../../../raft/node/memory-log-store.ts";
import { MemorySnapshotStore } from "../../../raft/node/memory-snapshot-store.ts";
import { openTempDirectory } from "../../../runtime/data/scratch-folder.ts";
import { listLostWrites } from "../../../runtime/raft-store/lost-writes.ts";
import { StateStore } from "../../../state/store/store.ts";
import { withCommitWatch } from "./lost-writes.ts";
import type { ServerDeps } from "../server-deps.ts";

/** Metadata of a snapshot whose terms, from 2 on, end at the given indexes. */
function metadataOf(...ends: readonly number[]) {
  return {
    index: logIndex(ends.at(-1)!),
    term: term(ends.length + 1),
    configuration: { servers: [] },
    configurationIndex: logIndex(1),
    checksums: ends.map((Index, at) => ({ Term: at + 2, First: (ends[at - 1] ?? 0) + 1, Index, Sum: Index })),
  };
}

function serverIn(dataDir: string, status?: ConsensusStatus) {
  const clock = new ManualClock();
  const stores = { store: new MemoryLogStore(), snapshots: new MemorySnapshotStore(clock) };
  const deps = { config: { dataDir }, clock, log: silentLog } as unknown as ServerDeps;
  const watch = () => withCommitWatch(deps, stores, { status: () => status, machineOf: stateMachine });
  return { stores, watch };
}

test("a server whose commit marker fails to open starts with the plain stores", () => {
  using folder = openTempDirectory("lost-writes-");
  const { stores, watch } = serverIn(join(folder.path, "absent"));

  expect(watch()).toBe(stores);
});

test("any other failure in setting up the commit watch stops the start", () => {
  using folder = openTempDirectory("lost-writes-");
  mkdirSync(join(folder.path, "raft"));
  const { stores, watch } = serverIn(folder.path);
  Object.defineProperty(stores.store, "integrity", {
    get: () => {
      throw new Error("a bug");
    },
  });

  expect(watch).toThrow("a bug");
});

test.each([
  { leaderHad: 50, expected: [] },
  { leaderHad: 40, expected: ["entries-41-to-50-term-2.snap"] },
])(
  "after a recovery at index 50, the snapshot of a leader that had $leaderHad entries saves $expected",
  async ({ leaderHad, expected }) => {
    using folder = openTempDirectory("lost-writes-");
    const dataDir = folder.path;
    const raft = join(dataDir, "raft");
    mkdirSync(raft);
    const { stores, watch } = serverIn(dataDir);
    await stores.snapshots.write(metadataOf(50), stateMachine(new StateStore()).snapshot());
    const watched = watch();
    await watched.snapshots.write(metadataOf(leaderHad, 90), stateMachine(new StateStore()).snapshot());
    await watched.store.close();
    expect<unknown>((await listLostWrites(raft)).map((path) => basename(path))).toEqual(expected);
  },
);

const command = (Key: string): Uint8Array =>
  encodeCommand(
    systemMetadataCommand,
    SystemMetadataRequest.make({ Op: "upsert", Entry: SystemMetadataEntry.make({ Key }) }),
  );

describe("the snapshot of a log that was raised after index 1", () => {
  const end = { index: logIndex(9_000), term: term(1_002) };
  const raised = { ...metadataOf(1), ...end, checksums: withFork([], 1, end) };

  async function savedBy(prepare: (stores: Stores) => Promise<unknown>, sent = raised): Promise<string[]> {
    using folder = openTempDirectory("lost-writes-");
    const raft = join(folder.path, "raft");
    mkdirSync(raft);
    const { stores, watch } = serverIn(folder.path);
    await prepare(stores);
    const watched = watch();
    await watched.snapshots.write(sent, stateMachine(new StateStore()).snapshot());
    await watched.store.close();
    return (await listLostWrites(raft)).map((path) => basename(path));
  }

  /** Appends a no-op and the commands, none of which the server knows to be committed. */
  function append({ store }: Stores, after: number, keys: readonly string[]): Promise<void> {
    const entries = [new Uint8Array(0), ...keys.map(command)].map((data, at) => ({
      index: logIndex(after + 1 + at),
      term: term(2),
      type: at === 0 ? entryType.noop : entryType.command,
      data,
    }));
    const restartAfter = after === 0 ? undefined : logIndex(after);
    return store.commit({
      changes: [{ hardState: undefined, restartAfter, truncateFrom: undefined, entries }],
    });
  }

  test.each([
    { keys: [], expected: [] },
    { keys: [termStartsKey, timeOriginKey], expected: [] },
    { keys: [termStartsKey, "a user's"], expected: ["entries-2-to-3-term-2.snap"] },
  ])("saves $expected of later entries for $keys", async ({ keys, expected }) => {
    expect<unknown>(await savedBy((stores) => append(stores, 0, keys))).toEqual(expected);
  });

  test("saves later entries that a snapshot hides", async () => {
    const state = stateMachine(new StateStore());
    expect(await savedBy(({ snapshots }) => snapshots.write(metadataOf(50), state.snapshot()))).toHaveLength(
      1,
    );
  });

  test.each([
    { keys: [], count: 0 },
    { keys: ["a user's"], count: 1 },
  ])("saves $count states of an interrupted raise with entries for $keys", async ({ keys, count }) => {
    const own = { index: logIndex(8_000), term: term(2) };
    const metadata = { ...metadataOf(1), ...own, checksums: withFork([], 1, own) };
    const saved = await savedBy(async (stores) => {
      await stores.snapshots.write(metadata, stateMachine(new StateStore()).snapshot());
      await append(stores, own.index, keys);
    });
    expect(saved).toHaveLength(count);
  });

  test("saves even bookkeeping if the leader's checksums begin after the first entry", async () => {
    const late = { ...raised, checksums: withFork([{ Term: 3, First: 2, Index: 5, Sum: 7 }], 5, end) };
    expect(await savedBy((stores) => append(stores, 0, [termStartsKey]), late)).toHaveLength(1);
  });

  test("saves no uncommitted entry if an ordinary restore has made it", async () => {
    const restored = { ...raised, checksums: [{ Term: 3, First: 2, Index: 2, Sum: 2 }, restoreMark(end)] };
    expect(await savedBy((stores) => append(stores, 0, ["a user's"]), restored)).toEqual([]);
  });
});

test("a snapshot of entries that the server has applied saves nothing", async () => {
  using folder = openTempDirectory("lost-writes-");
  const raft = join(folder.path, "raft");
  mkdirSync(raft);
  const status = { appliedIndex: logIndex(90), servers: [] } as unknown as ConsensusStatus;
  const { stores, watch } = serverIn(folder.path, status);
  await stores.snapshots.write(metadataOf(50), stateMachine(new StateStore()).snapshot());

  const watched = watch();
  await watched.snapshots.write(metadataOf(40, 90), stateMachine(new StateStore()).snapshot());
  await watched.store.close();

  expect(await listLostWrites(raft)).toEqual([]);
});
