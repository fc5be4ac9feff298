/** Serves a custom web UI from `ui_config.dir`, reading files on each request. */
import { createReadStream, existsSync } from "node:fs";
import { readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";
import { gzip } from "node:zlib";
import type { ContentEncoding, UiContent, UiFile, UiFiles } from "../../http/ui/files.ts";
import { messageOf, errnoOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";

/** Larger files are streamed. */
const readBytesMax = 16 * 1024 * 1024;
/** Minimum size worth compressing. */
const packedBytesMin = 1400;
/** Total size of the cache of compressed files. */
const cacheBytesMax = 32 * 1024 * 1024;
const isText = /\.(?:css|html|js|json|map|mjs|svg|txt|xml)$/iu;

/** An unreadable file is logged and treated as missing. */
export function folderFiles(folder: string, log: Log): UiFiles {
  const packed = new CompressedFileCache();
  if (!existsSync(join(folder, "index.html"))) {
    log.warn("ui_config.dir has no index.html: only its files are served", { folder });
  }
  return {
    find: async (name) => {
      if (!isInside(name)) return undefined;
      const path = join(folder, name);
      try {
        const found = await stat(path);
        if (!found.isFile()) return undefined;
        const version = `${found.mtimeMs.toString(36)}-${found.size.toString(36)}`;
        return new FolderFile({ path, version, size: found.size }, packed);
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
  readonly #packed: CompressedFileCache;

  constructor(found: Found, packed: CompressedFileCache) {
    this.#found = found;
    this.#packed = packed;
  }

  get version(): string {
    return this.#found.version;
  }

  async read(accepted: readonly ContentEncoding[]): Promise<UiContent> {
    const { path, size } = this.#found;
    if (size > readBytesMax) return { body: piecesOf(path) };
    if (!accepted.includes("gzip") || size < packedBytesMin || !isText.test(path)) {
      return { body: await readFile(path) };
    }
    return { body: await this.#packed.read(this.#found), packing: "gzip" };
  }

  async text(): Promise<string> {
    return decodeTextFile(await readFile(this.#found.path));
  }
}

/** Opens the file on the first read, so `HEAD` never opens it. */
async function* piecesOf(path: string): AsyncGenerator<Uint8Array> {
  yield* createReadStream(path) as AsyncIterable<Buffer>;
}

/** LRU cache of compressed files. */
class CompressedFileCache {
  readonly #cache = new Map<string, { readonly version: string; readonly bytes: Uint8Array }>();
  #cacheBytes = 0;

  async read({ path, version }: Found): Promise<Uint8Array> {
    const known = this.#cache.get(path);
    this.#drop(path);
    const bytes = known?.version === version ? known.bytes : await promisify(gzip)(await readFile(path));
    this.#drop(path);
    this.#cache.set(path, { version, bytes });
    this.#cacheBytes += bytes.length;
    for (const [oldest] of this.#cache) {
      if (this.#cacheBytes <= cacheBytesMax) break;
      this.#drop(oldest);
    }
    return bytes;
  }

  #drop(path: string): void {
    this.#cacheBytes -= this.#cache.get(path)?.bytes.length ?? 0;
    this.#cache.delete(path);
  }
}
