import { describe, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { silentLog } from "../../lib/log.ts";
import { logIndex } from "../../domain/log-index.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { change, logStoreContract, someEntries } from "../../raft/node/testing/log-store-contract.ts";
import { entryCodec } from "../../raft/node/entry-codec.ts";
import type { LogStore } from "../../raft/node/log-store.ts";
import { StorageError, type StorageFailure } from "../../lib/errors/storage-error.ts";
import { dataFormat } from "../data/data-format.ts";
import { withChecksum } from "./checksum.ts";
import { openLogStore } from "./log-store.ts";
import { manifestCopyName } from "./segments/manifest.ts";
import { toLogStoreError } from "./error.ts";

function temporary(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), "raft-log-"));
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true, force: true }) };
}

const open = (path: string): Promise<LogStore> => openLogStore({ path, codec: entryCodec, log: silentLog });

logStoreContract("segments on a disk", () => {
  const tempDir = temporary();
  const dispose = (): Promise<void> => Promise.resolve(tempDir[Symbol.dispose]());
  return Promise.resolve({ open: () => open(tempDir.path), [Symbol.asyncDispose]: dispose });
});

async function failure(promise: Promise<unknown>): Promise<StorageError> {
  try {
    await promise;
  } catch (error) {
    if (error instanceof StorageError) return error;
  }
  throw new Error("it should have failed");
}

describe("opening", () => {
  test("rejects a locked directory", async () => {
    using tempDir = temporary();
    const store = await open(tempDir.path);
    const error = await failure(open(tempDir.path));
    expect(error.reason).toBe("locked");
    expect(error.message).toContain("another process uses the raft log");
    await store.close();
    await (await open(tempDir.path)).close();
  });

  test("rejects a path that cannot be a directory, and names it", async () => {
    using tempDir = temporary();
    writeFileSync(join(tempDir.path, "file"), "");
    const error = await failure(open(join(tempDir.path, "file", "raft")));
    expect(error.message).toContain(tempDir.path);
  });

  test("rejects a file that is not a database", async () => {
    using tempDir = temporary();
    writeFileSync(join(tempDir.path, "data.mdb"), new Uint8Array(40_000).fill(9));
    expect((await failure(open(tempDir.path))).reason).toBe("corrupt");
  });
});

test.each<{ code: string; reason: StorageFailure }>([
  { code: "ENOSPC", reason: "full" },
  { code: "EDQUOT", reason: "full" },
  { code: "EROFS", reason: "read-only" },
  { code: "EIO", reason: "failed" },
])("$code is $reason", ({ code, reason }) => {
  expect(toLogStoreError(Object.assign(new Error(code), { code }), "dir").reason).toBe(reason);
});

test("refuses the manifest of a later format", async () => {
  using tempDir = temporary();
  await (await open(tempDir.path)).close();
  writeFileSync(
    join(tempDir.path, "manifest"),
    withChecksum(Buffer.from(JSON.stringify({ format: dataFormat + 1 }))),
  );
  expect(await rejection(open(tempDir.path))).toThrow(`manifest shows data format ${dataFormat + 1}`);
});

test.each([["manifest"], ["manifest data.mdb"], ["manifest data.mdb log-end"]])(
  "rejects a log without the manifest's copy and %s",
  async (names) => {
    using tempDir = temporary();
    const store = await open(tempDir.path);
    for (const index of [1, 2]) {
      await store.commit({ changes: [change({ entries: someEntries(index, index) })] });
    }
    await store.close();
    for (const name of [manifestCopyName, ...names.split(" ")]) rmSync(join(tempDir.path, name));
    const error = await failure(open(tempDir.path));
    expect([error.reason, error.message]).toEqual([
      "corrupt",
      expect.stringContaining("manifest is damaged: it is missing"),
    ]);
  },
);

test("large commits are written asynchronously and are equally durable", async () => {
  using tempDir = temporary();
  let store = await open(tempDir.path);
  const data = new Uint8Array(1_500_000).fill(5);
  await store.commit({
    changes: [change({ entries: [{ ...someEntries(1, 1)[0]!, data }, ...someEntries(2, 3)] })],
  });
  await store.close();
  store = await open(tempDir.path);
  expect(store.entries(logIndex(1), logIndex(1), 0)[0]?.data.length).toBe(1_500_000);
  expect(store.lastIndex).toBe(logIndex(3));
  await store.close();
});
