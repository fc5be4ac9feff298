import { createHash } from "node:crypto";
import type { Transform } from "node:stream";
import { createGunzip, createGzip, type Zlib } from "node:zlib";
import { DecodeError } from "../../lib/errors.ts";
import type { ArchiveTools } from "../../wire/snapshot/archive.ts";
import { tarPieces, type TarFile } from "../../wire/snapshot/tar.ts";
import { collectBytes, type ByteSource } from "../../lib/bytes/byte-stream.ts";

/** Bytes hashed or compressed per event loop iteration: about half a millisecond. */
const turnBytes = 524_288;
/** Size of the chunks that zlib returns. */
const chunkSize = 65_536;

/** Archive compression and checksums. Compression runs off-thread; the rest yields to the event loop frequently. */
export const archiveTools: ArchiveTools = {
  gzip: (pieces) => transform(pieces, () => createGzip({ chunkSize })),
  gunzip: (packed, onEnd) => transform(packed, () => createGunzip({ chunkSize }), onEnd),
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
  return collectBytes(archiveTools.gzip(tarPieces(files, modifiedSeconds)));
}

/** Writes the pieces one by one, and never joins them by their timing: the compressed bytes depend on their ends. */
async function* transform(
  pieces: ByteSource,
  create: () => Transform & Zlib,
  onEnd?: (usedBytes: number) => void,
): AsyncGenerator<Uint8Array> {
  const stream = create();
  const feed = async (): Promise<void> => {
    for await (const piece of pieces) {
      for (const part of parts(piece)) {
        await new Promise((resolve) => void stream.write(part, resolve));
        if (stream.destroyed) return;
      }
    }
    stream.end();
  };
  // An error of the source has to reach the reader, else it would wait for ever.
  feed().catch((error: unknown) => stream.destroy(error as Error));

  try {
    for await (const chunk of stream) yield chunk as Uint8Array;
    onEnd?.(stream.bytesWritten);
  } catch (error) {
    throw toGoError(error);
  } finally {
    stream.destroy();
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

/** Yields to the event loop. */
function turn(): Promise<void> {
  return new Promise((resolve) => setImmediate(resolve));
}
