import { describe, expect, test } from "bun:test";
import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { messageOf } from "../../lib/errors.ts";
import { readArchive, SnapshotMeta, type ArchiveTools } from "./archive.ts";
import { writeArchive } from "./testing/whole-archive.ts";
import { writeTar } from "./testing/write-tar.ts";

const several = "the file holds more than one archive";
const zeros = Buffer.alloc(700);
const newline = Buffer.from("\n");
const join = (...parts: Uint8Array[]): Buffer => Buffer.concat(parts);
const noise = (outputLength: number): Buffer => createHash("shake256", { outputLength }).digest();

function archiveAt(Index: number, state: Uint8Array = noise(300)): Promise<Uint8Array> {
  return writeArchive(archiveTools, state, { position: { ...SnapshotMeta.zero, Index }, modifiedSeconds: 0 });
}

function split(bytes: Uint8Array, size: number): Uint8Array[] {
  return Array.from({ length: Math.ceil(bytes.length / size) }, (_, at) =>
    bytes.subarray(at * size, (at + 1) * size),
  );
}

function read(chunks: Iterable<Uint8Array>): Promise<string> {
  const reading = readArchive(archiveTools, chunks, { onState: () => undefined });
  return reading.then(({ Index }) => `index ${Index}`, messageOf);
}

const [older, newer] = [await archiveAt(1), await archiveAt(2)];
const [olderTar, newerTar] = [gunzipSync(older), gunzipSync(newer)];
const beginsAt = (offset: number): string => `${several} (another begins at offset ${offset})`;

describe.each([1, 2, 7, 512, older.length, 1_000_000])("in chunks of %d bytes", (size) => {
  test.each<[string, Uint8Array, string]>([
    ["a second archive", join(older, newer), `snapshot file: ${beginsAt(older.length)}`],
    ["two more", join(older, newer, newer), beginsAt(older.length)],
    ["a second behind zeros", join(older, zeros, newer), beginsAt(older.length + zeros.length)],
    ["a second behind a newline", join(older, newline, newer), beginsAt(older.length + 1)],
    ["a truncated second", join(older, newer.subarray(0, 300)), beginsAt(older.length)],
    ["the start of a second behind zeros", join(older, zeros, newer.subarray(0, 2)), several],
    ["a truncated first", join(older.subarray(0, 300), newer), beginsAt(300)],
    ["a second tar", gzipSync(join(olderTar, newerTar)), several],
    ["a second tar behind a newline", gzipSync(join(olderTar, newline, newerTar)), several],
    ["the start of a second tar", gzipSync(join(olderTar, newerTar.subarray(0, 9))), several],
    ["another tar", gzipSync(join(olderTar, writeTar([{ name: "a", bytes: zeros }], 0))), several],
    ["an archive behind the tar", gzipSync(join(olderTar, newer)), several],
  ])("a file with %s is refused", async (_, file, cause) => {
    expect(await read(split(file, size))).toContain(cause);
  });

  test.each<[string, Uint8Array]>([
    ["padded to a tar record", gzipSync(join(olderTar, Buffer.alloc(10_240 - olderTar.length)))],
    ["with text behind the tar", gzipSync(join(olderTar, Buffer.from("must be kept\n")))],
    ["with a last byte that begins a signature", gzipSync(join(olderTar, Buffer.from("xxm")))],
    ["in many gzip members", join(...split(olderTar, 500).map((part) => gzipSync(part)), gzipSync(""))],
    ["followed by zeros", join(older, zeros)],
    ["followed by zeros and text", join(older, zeros, Buffer.from("\u001F\n"))],
  ])("an archive %s opens", async (_, file) => {
    expect(await read(split(file, size))).toBe("index 1");
  });
});

test("two archives are refused wherever one of them is cut, and wherever a chunk ends", async () => {
  const both = join(older, newer);
  for (let at = 1; at < older.length; at += 1) {
    expect(await read([older.subarray(0, at), newer])).toContain(at < 3 ? "failed to" : beginsAt(at));
    expect(await read([older, newer.subarray(0, at)])).toContain(at < 200 ? "failed to" : several);
    expect(await read([both.subarray(0, 2 * at), both.subarray(2 * at)])).toContain(beginsAt(older.length));
  }
});

test("a truncated archive with gzip values is not taken for several", async () => {
  const value = gzipSync(noise(1_000));
  const archive = await archiveAt(
    1,
    join(noise(200_000).subarray(1_000), value, noise(100_000).toReversed()),
  );
  expect(Buffer.from(archive).includes(value)).toBe(true);

  expect(await read([archive])).toBe("index 1");
  expect(await read([archive.subarray(0, -1_000)])).toEndWith("unexpected EOF");
});

test("the refusal does not wait for the end of a long file", async () => {
  function* endless(): Generator<Uint8Array> {
    for (;;) yield older;
  }
  expect(await read(endless())).toContain(several);
});

test("a failure of the listener or of the tools is not reworded", async () => {
  const bug = new TypeError("bug");
  const both = [join(older, newer)];
  const fail = (): never => {
    throw bug;
  };
  expect(await readArchive(archiveTools, both, { onState: fail }).catch((error: unknown) => error)).toBe(bug);

  const tools: ArchiveTools = {
    ...archiveTools,
    gunzip: (packed, onEnd) =>
      onEnd ? archiveTools.gunzip(packed, onEnd) : { [Symbol.asyncIterator]: fail },
  };
  expect(await readArchive(tools, both, { onState: () => undefined }).catch((error: unknown) => error)).toBe(
    bug,
  );
});
