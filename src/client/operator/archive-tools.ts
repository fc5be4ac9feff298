import { createHash } from "node:crypto";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { createGunzip, createGzip } from "node:zlib";
import { DecodeError } from "../../lib/errors.ts";
import type { ArchiveTools } from "../../wire/snapshot/archive.ts";
import { tarPieces, type TarFile } from "../../wire/snapshot/tar.ts";

/** Bytes hashed or copied per event loop iteration: about half a millisecond. */
const turnBytes = 524_288;
/** Decompression chunk size. */
const unpackedBytes = 65_536;

/** Archive compression and checksums. Compression runs off-thread; the rest yields to the event loop frequently. */
export const archiveTools: ArchiveTools = {
  gzip: async (pieces) => {
    const packed: Uint8Array[] = [];
    const plain = async function* (): AsyncGenerator<Uint8Array> {
      for await (const piece of pieces) yield* parts(piece);
    };
    await pipeline(plain, createGzip(), async (source: AsyncIterable<Uint8Array>) => {
      for await (const part of source) packed.push(part);
    });
    return joined(packed);
  },
  gunzip,
  join: joined,
  sha256: () => {
    const hash = createHash("sha256");
    return {
      add: async (bytes) => {
        for (const part of parts(bytes)) {
          hash.update(part);
          if (part.length === turnBytes) await turn();
        }
      },
      hex: () => hash.digest("hex"),
    };
  },
};

/** A compressed archive of files that only their owner may read. `modifiedSeconds` since 1970. */
export function tarGz(files: readonly TarFile[], modifiedSeconds: number): Promise<Uint8Array> {
  return archiveTools.gzip(tarPieces(files, modifiedSeconds));
}

async function* gunzip(packed: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const source = Readable.from(packed, { objectMode: false });
  const plain = createGunzip({ chunkSize: unpackedBytes });
  // An error of the source has to reach the reader, else it would wait for ever.
  source.on("error", (error) => plain.destroy(error));
  source.pipe(plain);
  try {
    for await (const chunk of plain) yield chunk as Uint8Array;
  } catch (error) {
    throw toGoError(error);
  } finally {
    source.destroy();
    plain.destroy();
  }
}

/** Converts zlib errors to Go's wording; returns other errors unchanged. */
function toGoError(error: unknown): unknown {
  if (!(error instanceof Error) || !("code" in error)) return error;
  const code = String(error.code);
  if (code === "Z_BUF_ERROR") return new DecodeError("unexpected EOF", { cause: error });
  if (!code.startsWith("Z_")) return error;
  const isHeader = error.message.includes("header");
  return new DecodeError(isHeader ? "gzip: invalid header" : `gzip: ${error.message}`, { cause: error });
}

function* parts(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length; at += turnBytes) yield bytes.subarray(at, at + turnBytes);
}

async function joined(all: readonly Uint8Array[]): Promise<Uint8Array> {
  const buffer = new Uint8Array(all.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  let sinceTurn = 0;
  for (const one of all) {
    buffer.set(one, at);
    at += one.length;
    sinceTurn += one.length;
    if (sinceTurn < turnBytes) continue;
    sinceTurn = 0;
    await turn();
  }
  return buffer;
}

/** Yields to the event loop. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
