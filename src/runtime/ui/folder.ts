/** Serves a custom web UI from `ui_config.dir`, reading files on each request. */
import { existsSync } from "node:fs";
import { open, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { ContentEncoding, UiContent, UiFile, UiFiles } from "../../http/ui/files.ts";
import { Semaphore } from "../../lib/async/semaphore.ts";
import { messageOf, errnoOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { RetainedMap, Retention } from "../../lib/retention/retention.ts";
import { decodeText } from "../../lib/text/text-file.ts";
import { isWindows } from "../windows/system.ts";

/** Larger files are streamed. */
const readBytesMax = 16 * 1024 * 1024;
const pieceBytes = 65_536;
/** Minimum size worth compressing. */
const packedBytesMin = 1400;
const isText = /\.(?:css|html|js|json|map|mjs|svg|txt|xml)$/iu;

/** Compressed files by path. */
type PackedFiles = RetainedMap<string, { readonly version: string; readonly bytes: Uint8Array }>;

/** An unreadable file is logged and treated as missing. Compressed files count against `retention`. */
export function folderFiles(folder: string, log: Log, retention: Retention): UiFiles {
  const packed: PackedFiles = retention.map();
  // Requests that wait for a hung volume must not use up the thread pool.
  const fileCalls = new Semaphore(2);
  if (!existsSync(join(folder, "index.html"))) {
    log.warn("ui_config.dir has no index.html: only its files are served", { folder });
  }

  return {
    find: async (name) => {
      if (!isInside(name)) return undefined;
      const path = join(folder, name);
      try {
        const found = await fileCalls.run(() => stat(path));
        if (!found.isFile()) return undefined;
        const version = `${found.mtimeMs.toString(36)}-${found.size.toString(36)}`;
        return new FolderFile({ path, version, size: found.size }, packed, fileCalls);
      } catch (error) {
        const code = errnoOf(error);
        if (!["ENOENT", "ENOTDIR", "ENAMETOOLONG"].includes(code)) {
          log.warn("cannot read a file of ui_config.dir", { path, error: messageOf(error) });
        }
        return undefined;
      }
    },
  };
}

/** Guards against path traversal. */
function isInside(name: string): boolean {
  // On Windows, a backslash separates too, and a colon names a drive or an alternate data stream.
  if (isWindows && /[\\:]/u.test(name)) return false;
  return (
    !name.includes("\0") && name.split("/").every((part) => part !== "" && part !== "." && part !== "..")
  );
}

interface Found {
  readonly path: string;
  readonly version: string;
  readonly size: number;
}

class FolderFile implements UiFile {
  readonly #found: Found;
  readonly #packed: PackedFiles;
  readonly #fileCalls: Semaphore;

  constructor(found: Found, packed: PackedFiles, fileCalls: Semaphore) {
    this.#found = found;
    this.#packed = packed;
    this.#fileCalls = fileCalls;
  }

  get version(): string {
    return this.#found.version;
  }

  async read(accepted: readonly ContentEncoding[]): Promise<UiContent> {
    const { path, size } = this.#found;
    if (size > readBytesMax) return { body: piecesOf(path, this.#fileCalls) };
    if (!accepted.includes("gzip") || size < packedBytesMin || !isText.test(path)) {
      return { body: await this.#bytes() };
    }
    return { body: await this.#compressed(), packing: "gzip" };
  }

  async text(): Promise<string> {
    return decodeText(await this.#bytes());
  }

  #bytes(): Promise<Uint8Array> {
    return this.#fileCalls.run(() => readFile(this.#found.path));
  }

  async #compressed(): Promise<Uint8Array> {
    const { path, version } = this.#found;
    const known = this.#packed.get(path);
    if (known?.version === version) return known.bytes;
    const bytes = await promisify(gzip)(await this.#bytes());
    this.#packed.set(path, { version, bytes }, bytes.length);
    return bytes;
  }
}

/** Opens the file on the first read, so `HEAD` never opens it. A slow reader holds no slot. */
async function* piecesOf(path: string, fileCalls: Semaphore): AsyncGenerator<Uint8Array> {
  const file = await fileCalls.run(() => open(path));
  try {
    for (;;) {
      const piece = new Uint8Array(pieceBytes);
      const { bytesRead } = await fileCalls.run(() => file.read(piece, 0, pieceBytes, null));
      if (bytesRead === 0) return;
      yield piece.subarray(0, bytesRead);
    }
  } finally {
    await fileCalls.run(() => file.close());
  }
}
