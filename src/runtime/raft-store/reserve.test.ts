import { expect, test } from "bun:test";
import { StorageError } from "../../lib/errors/storage-error.ts";
import { silentLog } from "../../lib/log.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { MemorySnapshotStore } from "../../raft/node/memory-snapshot-store.ts";
import { MemoryLogStore } from "../../raft/node/memory-log-store.ts";
import type { SnapshotMeta, SnapshotStore } from "../../raft/node/snapshot-store.ts";
import type { Ballast } from "./ballast.ts";
import { Reserve } from "./reserve.ts";
import { withReserve } from "./reserved-stores.ts";

const mib = 1_048_576;

/** Counts in MiB. */
class Volume implements Ballast {
  available = 200;
  held: number | undefined;
  applied = 0;
  readonly warnings: string[] = [];
  measureCount = 0;
  stall = Promise.resolve();

  async measure(): ReturnType<Ballast["measure"]> {
    this.measureCount += 1;
    await this.stall;
    return {
      availableBytes: this.available * mib,
      heldBytes: this.held === undefined ? undefined : this.held * mib,
    };
  }
  grow(bytes: number): Promise<void> {
    return this.shrinkTo((this.held ?? 0) * mib + bytes);
  }
  shrinkTo(bytes: number): Promise<void> {
    this.available += (this.held ?? 0) - bytes / mib;
    this.held = bytes / mib;
    return Promise.resolve();
  }
  async start(): Promise<Reserve> {
    const log = { ...silentLog, warn: (text: string) => void this.warnings.push(text) };
    const reserve = new Reserve(this, log, () => this.applied * mib);
    await reserve.makeRoom();
    return reserve;
  }
}

async function running(applied = 0): Promise<{ volume: Volume; reserve: Reserve }> {
  const volume = Object.assign(new Volume(), { applied });
  const reserve = await volume.start();
  expect(volume.held).toBeUndefined();
  await reserve.tick();
  expect(volume.held).toBe(16 + applied);
  return { volume, reserve };
}

test("an idle server loses nothing to a program that takes all space, and recovers", async () => {
  const { volume, reserve } = await running();
  for (let second = 0; second < 10; second += 1) {
    volume.available = second % 2 === 0 ? 2 : 0;
    await reserve.tick();
  }
  expect([volume.held, reserve.isShort]).toEqual([16, true]);
  volume.available = 100;
  await reserve.tick();
  expect([volume.held, reserve.isShort]).toEqual([16, false]);
});

test("a restart on a full disk releases room before the stores open", async () => {
  const { volume } = await running();
  volume.available = 0;
  expect([(await volume.start()).isShort, volume.available]).toEqual([true, 4]);
});

test("a commit draws on the ballast, and fails only when that is gone", async () => {
  const { volume, reserve } = await running();
  const log = new MemoryLogStore();
  let needed = 7;
  log.commit = () =>
    volume.available < needed ? Promise.reject(new StorageError("full", "no space")) : Promise.resolve();
  const { store } = withReserve({ store: log, snapshots: {} as SnapshotStore }, reserve, () => undefined);
  volume.available = 0;
  await store.commit({ changes: [] });
  expect(volume.held).toBe(8);
  needed = 17;
  expect(await store.commit({ changes: [] }).catch(String)).toContain("no space");
});

test("a snapshot gets its room, and causes no shortage while it is written", async () => {
  const { volume, reserve } = await running(16);
  volume.available = 17;
  await reserve.duringSnapshot(async () => {
    volume.available -= 16;
    await reserve.tick();
    expect([volume.available, reserve.isShort]).toEqual([4, false]);
    return { sizeBytes: 2 * mib };
  });
  expect(reserve.reserveBytes).toBe(18 * mib);
});

test("a restored or received snapshot that is larger than the last one draws on the ballast", async () => {
  const { volume, reserve } = await running(16);
  volume.available = 40;
  const write: SnapshotStore["write"] = async (metadata, chunks) => {
    for await (const { length } of chunks) {
      volume.available -= length / mib;
      if (volume.available < 0) throw new StorageError("full", "no space");
    }
    return { ...metadata, id: "restored", sizeBytes: 60 * mib };
  };
  const stores = { store: new MemoryLogStore(), snapshots: { write } as SnapshotStore };
  const chunk = new Uint8Array(mib);
  const chunks = Array.from({ length: 60 }, () => chunk);
  await withReserve(stores, reserve, () => undefined).snapshots.write({} as SnapshotMeta, chunks);
  expect([volume.available, volume.held]).toEqual([4, 8]);
});

test.each([
  { isCommitted: true, reserveMib: 18 },
  { isCommitted: false, reserveMib: 32 },
])("a staged snapshot sets the reserve only if it is committed: %o", async ({ isCommitted, reserveMib }) => {
  const { reserve } = await running(16);
  const stores = { store: new MemoryLogStore(), snapshots: new MemorySnapshotStore(new ManualClock()) };
  const { snapshots } = withReserve(stores, reserve, () => undefined);
  {
    await using staged = await snapshots.stage([new Uint8Array(2 * mib)]);
    if (isCommitted) await staged.commit({} as SnapshotMeta);
  }

  await reserve.tick();
  expect(reserve.reserveBytes).toBe(reserveMib * mib);
});

test("a volume without room for the reserve warns once, and refuses nothing", async () => {
  const volume = Object.assign(new Volume(), { available: 18 });
  const reserve = await volume.start();
  await reserve.tick();
  await reserve.tick();
  expect([volume.held, reserve.spareBytes, reserve.isShort]).toEqual([undefined, undefined, false]);
  expect(volume.warnings).toHaveLength(1);
});

test("a short server's log leaves the room of its snapshot alone", async () => {
  const { volume, reserve } = await running();
  reserve.snapshotBytes = 100 * mib;
  Object.assign(volume, { available: 100, applied: 4 });
  await reserve.makeRoom();
  expect(reserve.isShort).toBe(true);
  const order: string[] = [];
  let waiting: Promise<unknown> | undefined;
  await reserve.duringSnapshot(async () => {
    Object.assign(volume, { available: 20, applied: 14 });
    waiting = reserve.makeRoomForLog().then(() => order.push("log"));
    await new Promise((resolve) => setImmediate(resolve));
    order.push("snapshot");
    return { sizeBytes: 100 * mib };
  });
  await waiting;
  expect(order).toEqual(["snapshot", "log"]);
});

test("the ballast replaces the room that the log takes from a snapshot in progress", async () => {
  const { volume, reserve } = await running(16);
  await reserve.duringSnapshot(async () => {
    volume.available = 10;
    await reserve.makeRoom();
    return { sizeBytes: 0 };
  });
  expect(volume.available).toBe(20);
});

test("a hung volume has one measurement in flight, and its waiters release one step", async () => {
  const { volume, reserve } = await running();
  const { promise: stall, resolve: resume } = Promise.withResolvers<void>();
  Object.assign(volume, { stall, measureCount: 0, available: 0 });
  const waiting = Array.from({ length: 20 }, () => Promise.all([reserve.tick(), reserve.makeRoom()]));
  await new Promise((resolve) => setImmediate(resolve));
  expect(volume.measureCount).toBe(1);
  resume();
  await Promise.all(waiting);
  expect(volume.held).toBe(12);
});
