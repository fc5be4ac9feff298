/**
 * Snapshot archives: `gzip(tar(meta.json, state.bin, SHA256SUMS))`. Source: protocol reference, FSM section 4.
 *
 * Compression and hashing are injected, since this layer is platform-independent and does no I/O.
 */
import { sizedChunks, type SizedChunks } from "../../lib/bytes/sized-chunks.ts";
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { bytes as bytesCodec, str, counter } from "../schema/scalars.ts";
import { parseJsonDocument } from "../schema/json-document.ts";
import { encodeMsgpack, type Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { fromJsonValue, struct } from "../schema/struct.ts";
import { RaftConfiguration } from "../structs/operator.ts";
import { PackedInput } from "./appended-archives.ts";
import { Chunks } from "./chunks.ts";
import { readTar, type TarEntry } from "./read-tar.ts";
import { tarFrame, tarPieces } from "./tar.ts";
import type { ByteSource } from "../../lib/bytes/byte-stream.ts";
import { notAnArchive, unreadableArchive } from "../../domain/errors/codes.ts";

const metaName = "meta.json";
const stateName = "state.bin";
const sumsName = "SHA256SUMS";
/** The files of an archive, each with the prefix for its read errors. */
const failures: ReadonlyMap<string, string> = new Map([
  [metaName, "failed to read snapshot metadata"],
  [stateName, "failed to read or write snapshot data"],
  [sumsName, "failed to read snapshot hashes"],
]);
const metaVersion = 1;
/** Size limit for files other than the state. */
const textBytesMax = 1024 * 1024;
/** Limit on the total size of the files in an archive to restore. */
export const unpackedBytesMax = 4 * 1024 * 1024 * 1024 - 1;
const utf8 = new TextEncoder();

/** Platform services for archives. States are large, so none may block the event loop for long. */
export interface ArchiveTools {
  /**
   * Compresses the pieces as the result is read, and is done with each before it requests the next. Equal pieces give
   * equal bytes. Propagates source errors.
   */
  gzip(pieces: ByteSource): AsyncIterable<Uint8Array>;
  /**
   * Fails with `DecodeError` unless the input is a complete gzip stream. Propagates source errors. Stops at a zero
   * behind a gzip member. `onEnd` receives the size of the input that it has used.
   */
  gunzip(packed: ByteSource, onEnd?: (usedBytes: number) => void): AsyncIterable<Uint8Array>;
  sha256(): IncrementalHash;
}

export interface IncrementalHash {
  add(bytes: Uint8Array): Promise<void>;
  /** Finalizes the hash and returns it in lower-case hex. */
  hex(): string;
}

/** Raft snapshot metadata, as in `meta.json`. `Size` is in bytes. */
export const SnapshotMeta = struct("SnapshotMeta", {
  Version: counter,
  ID: str,
  Index: counter,
  Term: counter,
  Peers: bytesCodec,
  Configuration: RaftConfiguration,
  ConfigurationIndex: counter,
  Size: counter,
});
export type SnapshotMeta = Infer<typeof SnapshotMeta>;

/** A snapshot's log position and Raft configuration. */
export type SnapshotPosition = Pick<
  SnapshotMeta,
  "ID" | "Index" | "Term" | "Configuration" | "ConfigurationIndex"
>;

export interface ArchiveHeader {
  readonly position: SnapshotPosition;
  /** Unix mtime of the files. */
  readonly modifiedSeconds: number;
}

/** Builds an archive as it is read. */
export function packArchive(
  tools: ArchiveTools,
  state: SizedChunks,
  { position, modifiedSeconds }: ArchiveHeader,
): AsyncIterable<Uint8Array> {
  const addresses = (position.Configuration.Servers ?? []).map(({ Address: address }) =>
    utf8.encode(address),
  );
  const meta: SnapshotMeta = {
    ...position,
    Version: metaVersion,
    // Servers of the oldest Raft protocol read the addresses from here.
    Peers: encodeMsgpack(list(bytesCodec), addresses),
    Size: state.sizeBytes,
  };
  const metaBytes = utf8.encode(`${SnapshotMeta.json(meta)}\n`);
  const files = { [metaName]: sizedChunks([metaBytes]), [stateName]: state };
  return tools.gzip(tarWithSums(tools, files, modifiedSeconds));
}

async function* tarWithSums(
  tools: ArchiveTools,
  files: Readonly<Record<string, SizedChunks>>,
  modifiedSeconds: number,
): AsyncGenerator<Uint8Array> {
  let sums = "";
  for (const [name, { sizeBytes, chunks }] of Object.entries(files)) {
    const [header, padding] = tarFrame(name, sizeBytes, modifiedSeconds);
    const sum = tools.sha256();
    let writtenBytes = 0;

    yield header;
    for await (const chunk of chunks) {
      await sum.add(chunk);
      writtenBytes += chunk.length;
      yield chunk;
    }
    if (writtenBytes !== sizeBytes) throw new DecodeError(`${name} has changed since it was measured`);

    yield padding;
    sums += `${sum.hex()}  ${name}\n`;
  }
  yield* tarPieces([{ name: sumsName, bytes: utf8.encode(sums) }], modifiedSeconds);
}

/** Receives the contents of an archive in the order of its files, before the checksums are verified. */
export interface ArchiveListener {
  /** Receives the text of `meta.json`. */
  onMeta?(text: string): void;
  /** Receives the next chunk of the state. Reading pauses until the promise settles. */
  onState(chunk: Uint8Array): void | Promise<void>;
}

interface UnpackOptions extends Pick<ArchiveListener, "onMeta"> {
  /** Limit on the total size of the files, which is checked before each is unpacked. */
  readonly bytesMax?: number;
}

/**
 * Yields the chunks of an archive's state, then verifies the archive and returns its metadata.
 * Throws a `DecodeError` worded as in Consul, and propagates source errors.
 */
export async function* unpackState(
  tools: ArchiveTools,
  archive: ByteSource,
  options: UnpackOptions = {},
): AsyncGenerator<Uint8Array, SnapshotMeta> {
  const packed = await withErrorPrefix(notAnArchive.text, () => PackedInput.open(new Chunks(archive)));

  let usedBytes = Infinity;
  const plain = tools.gunzip(packed, (count) => (usedBytes = count))[Symbol.asyncIterator]();
  try {
    const meta = yield* readFiles(tools, { [Symbol.asyncIterator]: () => plain }, options);
    await packed.drainPadding(usedBytes);
    return meta;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    throw prefixed(unreadableArchive.text, await packed.explain(error, (bytes) => tools.gunzip(bytes)));
  } finally {
    await plain.return?.();
  }
}

/** Like `unpackState`, but passes the contents to a listener. */
export async function readArchive(
  tools: ArchiveTools,
  archive: ByteSource,
  listener: ArchiveListener,
): Promise<SnapshotMeta> {
  const state = unpackState(tools, archive, listener);
  for (;;) {
    const step = await state.next();
    if (step.done === true) return step.value;
    try {
      await listener.onState(step.value);
    } catch (error) {
      // Ends the unpacking, and rethrows the error with the name of the failed step.
      await state.throw(error);
    }
  }
}

async function* readFiles(
  tools: ArchiveTools,
  plain: AsyncIterable<Uint8Array>,
  options: UnpackOptions,
): AsyncGenerator<Uint8Array, SnapshotMeta> {
  const { bytesMax = Infinity } = options;
  const sums = new Map([metaName, stateName].map((name) => [name, tools.sha256()]));
  const texts = new Map<string, Uint8Array[]>();
  const files = readTar(plain);
  const next = (): Promise<IteratorResult<TarEntry>> =>
    withErrorPrefix("failed reading snapshot", () => files.next());

  let totalBytes = 0;
  for (let step = await next(); step.done !== true; step = await next()) {
    const { size, bytes } = step.value;
    totalBytes += size;
    if (totalBytes > bytesMax) {
      throw new DecodeError(`the unpacked snapshot is larger than ${bytesMax} bytes`);
    }

    const name = baseName(step.value.name);
    const failure = failures.get(name);
    // A repacked archive may contain directories, and files such as macOS's `._meta.json`.
    if (failure === undefined) {
      await withErrorPrefix("failed reading snapshot", async () => {
        for await (const _ of bytes);
      });
      continue;
    }

    if (texts.has(name)) throw new DecodeError(`file ${quoteGo(name)} is in the snapshot twice`);
    const pieces: Uint8Array[] = [];
    texts.set(name, pieces);
    if (name !== stateName && size > textBytesMax) throw new DecodeError(`${name} is too large`);

    try {
      for await (const chunk of bytes) {
        await sums.get(name)?.add(chunk);
        if (name === stateName) yield chunk;
        else pieces.push(chunk);
      }
      if (name === metaName) options.onMeta?.(new TextDecoder().decode(joinBytes(pieces)));
    } catch (error) {
      throw prefixed(failure, error);
    }
  }

  const textOf = (name: string): string => new TextDecoder().decode(joinBytes(texts.get(name) ?? []));
  const actual = new Map([...sums].map(([name, sum]) => [name, sum.hex()]));
  await withErrorPrefix("failed checking integrity of snapshot", async () =>
    verify(textOf(sumsName), actual),
  );
  if (!texts.has(metaName) || !texts.has(stateName)) throw new DecodeError("unexpected EOF");

  return withErrorPrefix("failed to decode snapshot metadata", async () => parseMeta(textOf(metaName)));
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}

function verify(listed: string, actual: ReadonlyMap<string, string>): void {
  const seen = new Set<string>();
  for (const line of listed.split("\n").filter((one) => one.trim() !== "")) {
    // `sha256sum -b` puts a star before the name.
    const [, sum, path = ""] = /^([0-9a-f]{64}) [ *](.+)$/iu.exec(line.trim()) ?? [];
    if (sum === undefined) throw new DecodeError("malformed line in SHA256SUMS");
    const name = baseName(path);
    if (!actual.has(name)) continue;
    if (actual.get(name) !== sum.toLowerCase()) {
      throw new DecodeError(`hash check failed for ${quoteGo(name)}`);
    }
    seen.add(name);
  }
  for (const name of actual.keys()) {
    if (!seen.has(name)) throw new DecodeError(`file missing for ${quoteGo(name)}`);
  }
}

/** Parses the `meta.json` of an archive or of a server's own snapshot. Throws `DecodeError`. */
export function parseMeta(text: string): SnapshotMeta {
  return fromJsonValue(SnapshotMeta, parseJsonDocument(text));
}

/** Prefixes the message of a `DecodeError` from `work` with `doing`. */
async function withErrorPrefix<T>(doing: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (cause) {
    throw prefixed(doing, cause);
  }
}

function prefixed(doing: string, cause: unknown): unknown {
  return cause instanceof DecodeError ? new DecodeError(`${doing}: ${cause.message}`, { cause }) : cause;
}
