import { describe, expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { DecodeError } from "../../lib/errors.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { readArchive, packArchive, unpackState, SnapshotMeta } from "./archive.ts";
import { readTar } from "./read-tar.ts";
import { writeTar } from "./testing/write-tar.ts";
import { readFullArchive, writeArchive } from "./testing/whole-archive.ts";
import { collectBytes } from "../../lib/bytes/byte-stream.ts";

const utf8 = new TextEncoder();
const hex = (data: Uint8Array): string => createHash("sha256").update(data).digest("hex");
const meta = utf8.encode('{"Version":1,"ID":"2-13-9","Index":13,"Term":2,"Size":5,"Peers":"AA=="}\n');
const state = utf8.encode("state");
const sums = utf8.encode(`${hex(state)}  state.bin\n${hex(meta)}  meta.json\n`);

async function* chunked(data: Uint8Array, size: number): AsyncGenerator<Uint8Array> {
  for (let at = 0; at < data.length; at += size) yield data.slice(at, at + size);
}

/** The files of a tar archive that comes in chunks. */
async function filesOf(tar: Uint8Array): Promise<readonly (readonly [string, readonly number[]])[]> {
  const found: (readonly [string, readonly number[]])[] = [];
  for await (const file of readTar(chunked(tar, 100))) {
    const parts: Uint8Array[] = [];
    for await (const part of file.bytes) parts.push(part);
    found.push([file.name, [...joinBytes(parts)]]);
  }
  return found;
}

describe("tar", () => {
  test("round-trips files of any size", async () => {
    await fc.assert(
      fc.property(fc.array(fc.uint8Array({ maxLength: 1600 }), { maxLength: 4 }), async (bodies) => {
        const files = bodies.map((bytes, at) => ({ name: `file-${at}`, bytes }));
        expect(await filesOf(writeTar(files, 1_700_000_000))).toEqual(
          files.map(({ name, bytes }) => [name, [...bytes]]),
        );
      }),
      { numRuns: 25 },
    );
  });

  test("detects a corrupt header", async () => {
    const tar = writeTar([{ name: "a", bytes: utf8.encode("text") }], 0);
    tar[3] = 0x41;
    expect(await rejection(filesOf(tar))).toThrow("archive/tar: invalid tar header");
    expect(await rejection(filesOf(tar.subarray(0, 100)))).toThrow("unexpected EOF");
  });

  test("an extended header may state the size", async () => {
    const extended = writeTar([{ name: "pax", bytes: utf8.encode("10 size=5\n") }], 0);
    // Set type x and recompute the checksum.
    extended[156] = 0x78;
    const sum = extended
      .subarray(0, 512)
      .reduce((total, byte, at) => total + (at >= 148 && at < 156 ? 32 : byte), 0);
    extended.set(utf8.encode(sum.toString(8).padStart(7, "0")), 148);
    const tar = joinBytes([extended.subarray(0, 1024), writeTar([{ name: "big", bytes: state }], 0)]);
    expect(await filesOf(tar)).toEqual([["big", [...state]]]);
  });

  test("the end-of-archive marker is optional", async () => {
    const tar = writeTar([{ name: "a", bytes: state }], 0);
    expect(await filesOf(tar.subarray(0, 1024))).toEqual([["a", [...state]]]);
  });

  test("random input terminates with an error or no files", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 2000 }), async (data) => {
        const outcome = await filesOf(data).catch((error: unknown) => error);
        expect(Array.isArray(outcome) || outcome instanceof DecodeError).toBe(true);
      }),
      { numRuns: 25 },
    );
  });
});

function archive(files: Readonly<Record<string, Uint8Array>>): Uint8Array {
  return gzipSync(
    writeTar(
      Object.entries(files).map(([name, bytes]) => ({ name, bytes })),
      0,
    ),
  );
}

const full = archive({ "meta.json": meta, "state.bin": state, SHA256SUMS: sums });

describe("archives", () => {
  test("round-trip state and Raft metadata", async () => {
    const position = {
      ID: "2-9-1",
      Index: 9,
      Term: 2,
      ConfigurationIndex: 1,
      Configuration: { Servers: [{ Suffrage: 0, ID: "s1", Address: "127.0.0.1:8300" }] },
    };
    const written = await writeArchive(archiveTools, state, { position, modifiedSeconds: 0 });
    const read = await readFullArchive(archiveTools, written);
    expect(read.meta).toMatchObject({ ...position, Version: 1, Size: state.length });
    expect(read.state).toEqual(state);
  });

  test.each([1, 7, 512, 100_000])("are read in chunks of %d bytes", async (size) => {
    const parts: Uint8Array[] = [];
    const found = await readArchive(archiveTools, chunked(full, size), {
      onState: (part) => void parts.push(part),
    });
    expect(found).toMatchObject({ ID: "2-13-9", Index: 13, Term: 2, Size: 5, Version: 1 });
    expect(joinBytes(parts)).toEqual(state);
  });

  test.each(["", "./", "backup/"])("are read after repacking under %j", async (folder) => {
    const listed = `${hex(state)} *./state.bin\r\n${hex(state)}  notes.txt\r\n${hex(meta)}  meta.json\r\n`;
    const repacked = archive({
      [`${folder}SHA256SUMS`]: utf8.encode(listed),
      [`${folder}._state.bin`]: new Uint8Array(700),
      [`${folder}state.bin`]: state,
      [`${folder}notes.txt`]: state,
      [`${folder}meta.json`]: meta,
    });
    expect(await readFullArchive(archiveTools, repacked)).toMatchObject({ state, meta: { Index: 13 } });
  });

  const unread = "failed to read snapshot file";
  const unsound = `${unread}: failed checking integrity of snapshot`;
  const tooLong = { "meta.json": new Uint8Array(2 ** 20 + 1) };
  const broken: readonly [string, Uint8Array, string][] = [
    ["nothing", new Uint8Array(), "failed to decompress snapshot: EOF"],
    ["a few bytes", utf8.encode("garbage"), "failed to decompress snapshot: unexpected EOF"],
    ["text", utf8.encode("long enough for a header"), "failed to decompress snapshot: gzip: invalid header"],
    [
      "no tar",
      gzipSync(new Uint8Array(600).fill(65)),
      `${unread}: failed reading snapshot: archive/tar: invalid`,
    ],
    [
      "no sums",
      archive({ "meta.json": meta, "state.bin": state }),
      `${unsound}: file missing for "meta.json"`,
    ],
    [
      "a wrong sum",
      archive({ "meta.json": meta, "state.bin": utf8.encode("other"), SHA256SUMS: sums }),
      `${unsound}: hash check failed for "state.bin"`,
    ],
    ["only foreign files", archive({ "other.txt": state }), `${unsound}: file missing for "meta.json"`],
    [
      "two states",
      archive({ "a/state.bin": state, "b/state.bin": state }),
      `${unread}: file "state.bin" is in the snapshot twice`,
    ],
    ["endless metadata", archive(tooLong), `${unread}: meta.json is too large`],
  ];
  test.each(broken)("%s is rejected", async (_, bytes, text) => {
    const refusal = await readFullArchive(archiveTools, bytes).catch((error: unknown) => error);
    expect(refusal).toMatchObject({ code: "decode", message: expect.stringContaining(text) });
  });

  test("truncated at any byte are rejected", async () => {
    for (let at = 0; at < full.length; at += 1) {
      const outcome = await readFullArchive(archiveTools, full.subarray(0, at)).catch(
        (error: unknown) => error,
      );
      expect(outcome).toBeInstanceOf(DecodeError);
    }
  });

  test("never yield corrupted data after a bit flip", async () => {
    await fc.assert(
      fc.property(fc.nat(full.length - 1), fc.integer({ min: 1, max: 255 }), async (at, mask) => {
        const damaged = full.slice();
        damaged[at] = (damaged[at] ?? 0) ^ mask;
        const outcome = await readFullArchive(archiveTools, damaged).catch((error: unknown) => error);
        if (!(outcome instanceof DecodeError)) expect(outcome).toMatchObject({ state });
      }),
      { numRuns: 50 },
    );
  });
});

test("an archive is refused before more than the limit is unpacked, whichever file is large", async () => {
  for (const name of ["state.bin", "padding"]) {
    const archive = gzipSync(writeTar([{ name, bytes: new Uint8Array(100_000) }], 0));
    expect(await rejection(unpackState(archiveTools, [archive], { bytesMax: 99_999 }).next())).toThrow(
      "larger than 99999 bytes",
    );
  }
});

test("a state that fails while it is read yields its error, and no archive", async () => {
  const damage = new Error("damaged");
  function* chunks(): Generator<Uint8Array> {
    yield new Uint8Array(100_000);
    throw damage;
  }
  const position = { ID: "1", Index: 1, Term: 1, ConfigurationIndex: 1, Configuration: { Servers: [] } };
  const writing = packArchive(
    archiveTools,
    { sizeBytes: 200_000, chunks: chunks() },
    { position, modifiedSeconds: 0 },
  );
  expect(await collectBytes(writing).catch((error: unknown) => error)).toBe(damage);
});

test.each([9, 11])("a state of 10 bytes that was measured as %d yields no archive", async (sizeBytes) => {
  const header = { position: SnapshotMeta.zero, modifiedSeconds: 0 };
  const archive = packArchive(archiveTools, { sizeBytes, chunks: [new Uint8Array(10)] }, header);
  expect(await rejection(collectBytes(archive))).toThrow("state.bin has changed");
});
