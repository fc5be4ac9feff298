import { expect, spyOn, test } from "bun:test";
import { logIndex } from "../../../domain/log-index.ts";
import { StorageError } from "../../../lib/errors/storage-error.ts";
import type { DiskSpace } from "../space/disk-space.ts";
import { text, TestCluster, until, type ClusterOptions } from "../testing/kit.ts";

test("the byte threshold triggers a snapshot and grows with the last snapshot's size", async () => {
  await using cluster = new TestCluster(1, {
    settings: { snapshotIntervalMs: 100, snapshotLogBytes: 10_000 },
  });
  const node = await cluster.start();
  const write = (bytes: number): Promise<unknown> => cluster.settled(node.propose(text("x".repeat(bytes))));
  const snapshotIndex = (): number => node.status().lastSnapshotIndex;
  await write(9_000);
  for (let ms = 0; ms < 500; ms += 1) cluster.clock.advance(1);
  expect(snapshotIndex()).toBe(0);
  await write(30_000);
  await until(cluster.clock, () => snapshotIndex() > 0, "the first snapshot");
  const first = snapshotIndex();
  await write(20_000);
  await cluster.clock.pass(1_000);
  expect(snapshotIndex()).toBe(first);
  await write(30_000);
  await until(cluster.clock, () => snapshotIndex() > first, "the second snapshot");
});

class ManualSpace implements DiskSpace {
  freeBytes = 1e9;
  reserveBytes = 20_000;
  isLow = false;
  isShort = false;
  isExhausted = false;
  readonly #listeners = new Set<() => void>();

  onMeasured(listener: () => void): Disposable {
    this.#listeners.add(listener);
    return { [Symbol.dispose]: () => void this.#listeners.delete(listener) };
  }

  measure(freeBytes: number): void {
    this.freeBytes = freeBytes;
    this.isLow = freeBytes < 2 * this.reserveBytes;
    this.isShort = freeBytes < this.reserveBytes;
    for (const listener of this.#listeners) listener();
  }
}

/** Starts servers with a log limit of ten entries. `overwrite` keeps the state small. */
async function start(count: number, options: ClusterOptions = {}, entryBytes = 1_000) {
  const space = new ManualSpace();
  const slow = new Set<string>();
  const cluster: TestCluster = new TestCluster(count, {
    ...options,
    settings: { snapshotLogBytes: 10 * entryBytes, ...options.settings },
    space: () => space,
    transport: ({ address }) => {
      const transport = cluster.network.connect(address);
      return {
        ...transport,
        send: (to, message, ...rest) =>
          slow.has(to.address) && message.kind === "appendEntries" && message.entries.length > 0
            ? Promise.resolve({ kind: "failed" })
            : transport.send(to, message, ...rest),
      };
    },
  });
  const node = await cluster.start();
  const { store, snapshots } = cluster.member(node);
  const pass = (ms: number): Promise<void> =>
    cluster.settled(new Promise<void>((resolve) => void cluster.clock.after(ms, resolve)));
  const overwrite = async (times: number): Promise<void> => {
    for (let time = 0; time < times; time += 1) {
      for (const { machine } of cluster.members) machine.items = [];
      await cluster.settled(node.propose(text("x".repeat(entryBytes))));
    }
    await pass(1);
  };
  const logLength = (): number => Math.floor(store.bytesAfter(logIndex(0)) / entryBytes);
  return Object.assign(cluster, { node, space, slow, snapshots, pass, overwrite, logLength });
}

test("the log stays within its limit and a quarter, without waiting for the interval", async () => {
  await using cluster = await start(1);
  const lengths: number[] = [];
  await cluster.overwrite(10);
  for (let round = 0; round < 30; round += 1) {
    await cluster.overwrite(1);
    lengths.push(cluster.logLength());
  }
  expect([Math.min(...lengths), Math.max(...lengths)]).toEqual([2, 11]);
});

test("the limit follows the snapshot's size after a restart", async () => {
  await using cluster = await start(1);
  const member = cluster.member(cluster.node);
  await cluster.settled(cluster.node.propose(text("x".repeat(50_000))));
  const { index } = await cluster.node.snapshot();
  await cluster.node.close();
  await cluster.open(member);
  const node = await cluster.leader();
  await cluster.settled(node.propose(text("x".repeat(20_000))));
  await cluster.pass(10);
  expect(node.status().lastSnapshotIndex).toBe(index);
});

test.each([{ trailingLogs: 5_000 }, { snapshotThreshold: 100_000 }, { snapshotIntervalMs: 3_600_000 }])(
  "%j holds until space is low",
  async (setting) => {
    await using cluster = await start(1);
    cluster.node.configureSnapshots({
      trailingLogs: 10_240,
      snapshotThreshold: 16_384,
      snapshotIntervalMs: 30_000,
      ...setting,
    });
    await cluster.overwrite(37);
    cluster.space.measure(1e9);
    await cluster.pass(1_000);
    expect(cluster.logLength()).toBe(37);
    cluster.space.measure(30_000);
    await cluster.pass(1);
    expect(cluster.logLength()).toBe(0);
  },
);

test("low space removes the older snapshot, and a shortage takes a new one for any entry", async () => {
  await using cluster = await start(1);
  const { snapshots, space, node } = cluster;
  await cluster.overwrite(10);
  const older = (await snapshots.newest())!;
  await cluster.overwrite(11);
  await cluster.pass(5_000);
  expect(await snapshots.open(older)).toBeDefined();
  space.measure(30_000);
  await cluster.pass(1);
  expect(await snapshots.open(older)).toBeUndefined();
  expect(cluster.logLength()).toBe(1);
  space.measure(10_000);
  await cluster.pass(1);
  expect(node.status().lastSnapshotIndex).toBe(node.status().lastIndex);
});

test("on an exhausted volume, a small entry causes a snapshot only if it has deleted data", async () => {
  await using cluster = await start(1);
  const { space, node } = cluster;
  await cluster.settled(node.propose(text("x".repeat(1_500_000))));
  const { index } = await cluster.settled(node.snapshot());
  space.isExhausted = true;
  const snapshotIndex = async (): Promise<number | undefined> => {
    await cluster.pass(6_000);
    space.measure(10_000);
    await cluster.pass(100);
    return node.status().lastSnapshotIndex;
  };
  await cluster.settled(node.propose(text("coordinates")));
  expect(await snapshotIndex()).toBe(index);
  await cluster.overwrite(1);
  expect(await snapshotIndex()).toBe(node.status().lastIndex);
});

test("a failed snapshot is retried after a rest, not at every entry", async () => {
  await using cluster = await start(1);
  const write = cluster.snapshots.write.bind(cluster.snapshots);
  let attempts = 0;
  cluster.snapshots.write = (...args) =>
    (attempts += 1) === 1 ? Promise.reject(new StorageError("full", "no space")) : write(...args);
  await cluster.overwrite(20);
  expect(attempts).toBe(1);
  await cluster.pass(5_000);
  await cluster.overwrite(1);
  expect(cluster.logLength()).toBeLessThan(4);
});

async function withSlowFollower(entryBytes?: number) {
  const cluster = await start(3, { settings: { snapshotIntervalMs: 500 } }, entryBytes);
  const follower = cluster.others(cluster.node)[0]!;
  cluster.slow.add(follower.address);
  await cluster.overwrite(40);
  return Object.assign(cluster, { follower });
}

test("a slow follower catches up from the log, which then shrinks", async () => {
  await using cluster = await withSlowFollower();
  expect(cluster.logLength()).toBe(40);
  cluster.slow.clear();
  await until(cluster.clock, () => cluster.logLength() === 2, "the log shrinks");
  expect(cluster.follower.store.lastIndex).toBe(logIndex(cluster.node.status().lastIndex));
  expect(cluster.follower.machine.prepareCount).toBe(0);
});

test("an unreachable follower retains no log", async () => {
  await using cluster = await withSlowFollower();
  cluster.network.cut(cluster.follower.address);
  await cluster.pass(11_100);
  expect(cluster.logLength()).toBe(2);
});

test("a stuck follower retains at most 16 times the limit", async () => {
  await using cluster = await withSlowFollower();
  await cluster.overwrite(130);
  expect(cluster.logLength()).toBe(160);
});

test("a slow follower retains only what fits when space is low", async () => {
  await using cluster = await withSlowFollower(200_000);
  cluster.space.reserveBytes = 10e6;
  cluster.space.measure(18e6);
  await cluster.pass(1);
  expect(cluster.logLength()).toBe(30);
});

test("a short server takes a snapshot after 4 MiB, however large its reserve is", async () => {
  await using cluster = await start(1, {}, 1_500_000);
  cluster.space.reserveBytes = 1e9;
  cluster.space.measure(1e8);
  await cluster.pass(10);
  await cluster.overwrite(3);
  expect(cluster.node.status().lastSnapshotIndex).toBe(cluster.node.status().lastIndex);
});

test("two requests at once write one snapshot", async () => {
  await using cluster = await start(1);
  await cluster.overwrite(1);
  const writes = spyOn(cluster.snapshots, "write");
  const both = Promise.all([cluster.node.snapshot(), cluster.node.snapshot()]);
  await cluster.pass(10);
  await both;
  expect(writes).toHaveBeenCalledTimes(1);
});

test.each([
  { reload: "repeats a short interval", firstMs: 100 },
  { reload: "shortens the interval", firstMs: 3_600_000 },
])("frequent reloads postpone no snapshot, if the first $reload", async ({ firstMs }) => {
  await using cluster = new TestCluster(1, { settings: { snapshotIntervalMs: firstMs } });
  const node = await cluster.start();
  await cluster.settled(node.propose(text("a")));

  for (let count = 0; count < 10; count += 1) {
    node.configureSnapshots({ snapshotIntervalMs: 100, snapshotThreshold: 1, trailingLogs: 10 });
    await cluster.clock.pass(50);
  }
  expect(node.status().lastSnapshotIndex).toBeGreaterThan(0);
});
