/** Contract tests for snapshot stores. */
import { rejection } from "../../../lib/testing/rejection.ts";
import { describe, expect, test } from "bun:test";
import { logIndex, term } from "../../../domain/log-index.ts";
import { serverId, type SnapshotMetadata } from "../../core/entry.ts";
import type { OpenSnapshot, SnapshotStore } from "../snapshot-store.ts";
import { joinBytes } from "../../../lib/bytes/join-bytes.ts";

export interface SnapshotStoreFixture extends AsyncDisposable {
  open(): Promise<SnapshotStore>;
}

/** Builds snapshot metadata for a cluster of two servers. */
export function metadata(index: number, inTerm: number): SnapshotMetadata {
  return {
    index: logIndex(index),
    term: term(inTerm),
    configuration: {
      servers: [
        { id: serverId("a"), address: "10.0.0.1:8300", suffrage: "voter" },
        { id: serverId("b"), address: "10.0.0.2:8300", suffrage: "nonvoter" },
      ],
    },
    configurationIndex: logIndex(1),
  };
}

const pieces = (...texts: readonly string[]): Uint8Array[] =>
  texts.map((text) => new TextEncoder().encode(text));

export function snapshotStoreContract(label: string, makeFixture: () => Promise<SnapshotStoreFixture>): void {
  describe(`snapshot store: ${label}`, () => {
    test("a snapshot is read back as it was written, whatever its pieces", async () => {
      await using fixture = await makeFixture();
      const store = await fixture.open();
      expect(await store.newest()).toBeUndefined();
      const big = [...pieces("head", "", "er"), new Uint8Array(600_000).fill(7), ...pieces("tail")];
      const meta = await store.write(metadata(7, 2), big);
      expect(meta).toMatchObject({ ...metadata(7, 2), sizeBytes: 600_010 });
      expect(meta.id).toMatch(/^2-7-\d+$/);
      const reopened = await fixture.open();
      expect(await reopened.newest()).toMatchObject({
        ...metadata(7, 2),
        id: meta.id,
        sizeBytes: 600_010,
      });
      await using found = await reopened.open(meta);
      const state = await readSnapshot(found!);
      expect(Buffer.compare(state, Buffer.concat(big))).toBe(0);
    });

    removalContract(makeFixture);
    stagingContract(makeFixture);

    test("the newest two are kept, by term and index", async () => {
      await using fixture = await makeFixture();
      const store = await fixture.open();
      await store.write(metadata(10, 2), pieces("x"));
      await store.write(metadata(20, 2), pieces("y"));
      await store.write(metadata(15, 3), pieces("z"));
      expect((await store.newest())?.index as number).toBe(15);
      expect(await store.newest(undefined, (meta) => meta.term < 3)).toMatchObject({ index: 20 });
      expect(await store.open({ index: logIndex(10), term: term(2) })).toBeUndefined();
      await using retained = await store.open({ index: logIndex(20), term: term(2) });
      expect(retained?.meta.sizeBytes).toBe(1);
    });

    test("an empty state is a state", async () => {
      await using fixture = await makeFixture();
      const store = await fixture.open();
      const meta = await store.write(metadata(3, 1), []);
      await using found = await store.open(meta);
      expect((await readSnapshot(found!)).length).toBe(0);
      expect((await store.newest())?.id).toBe(meta.id);
    });

    test("a source that fails leaves nothing behind", async () => {
      await using fixture = await makeFixture();
      const store = await fixture.open();
      function* broken(): Generator<Uint8Array> {
        yield new Uint8Array(10);
        throw new Error("source broke");
      }
      expect(await rejection(store.write(metadata(3, 1), broken()))).toThrow("source broke");
      await store.write(metadata(2, 1), pieces("x"));
      expect((await store.newest())?.index as number).toBe(2);
    });
  });
}

function removalContract(makeFixture: () => Promise<SnapshotStoreFixture>): void {
  test("older snapshots are removed only before one that exists", async () => {
    await using fixture = await makeFixture();
    const store = await fixture.open();
    await store.write(metadata(10, 2), pieces("x"));
    await store.write(metadata(20, 2), pieces("y"));
    for (const index of [10, 30]) await store.removeBefore(metadata(index, 2));
    await using older = await store.open(metadata(10, 2));
    expect(older).toBeDefined();
    await store.removeBefore(metadata(20, 2));
    expect(await store.open(metadata(10, 2))).toBeUndefined();
    expect((await store.newest())?.index).toBe(logIndex(20));
  });

  test("a removed snapshot is gone, and the one before it the newest again", async () => {
    await using fixture = await makeFixture();
    const store = await fixture.open();
    await store.write(metadata(10, 2), pieces("x"));
    await store.write(metadata(20, 2), pieces("y"));
    await store.remove(metadata(20, 2));
    await store.remove(metadata(30, 2));
    expect(await store.open(metadata(20, 2))).toBeUndefined();
    expect((await (await fixture.open()).newest())?.index).toBe(logIndex(10));
  });
}

function stagingContract(makeFixture: () => Promise<SnapshotStoreFixture>): void {
  test.each([true, false])(
    "a staged state is a snapshot only once it is committed: %p",
    async (isCommitted) => {
      await using fixture = await makeFixture();
      const store = await fixture.open();
      await store.write(metadata(10, 2), pieces("old"));
      {
        await using staged = await store.stage(pieces("sta", "ged"));
        expect([staged.sizeBytes, (await store.newest())?.index]).toEqual([6, logIndex(10)]);
        if (isCommitted) expect((await staged.commit(metadata(20, 2))).id).toMatch(/^2-20-\d+$/);
      }

      const reopened = await fixture.open();
      await using newest = await reopened.open((await reopened.newest())!);
      expect(new TextDecoder().decode(await readSnapshot(newest!))).toBe(isCommitted ? "staged" : "old");
    },
  );
}

export async function readSnapshot({ chunks }: OpenSnapshot): Promise<Uint8Array> {
  return joinBytes(await Array.fromAsync(chunks, (chunk) => chunk.slice()));
}
