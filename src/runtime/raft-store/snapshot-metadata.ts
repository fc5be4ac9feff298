/** A snapshot's `meta.json` and its copy. Neither ever changes, so any intact one is current. */
import { open, rm } from "node:fs/promises";
import { basename, join } from "node:path";
import { DecodeError, messageOf } from "../../lib/errors.ts";
import { isDamage, type StorageError } from "../../lib/errors/storage-error.ts";
import type { Log } from "../../lib/log.ts";
import type { FileSnapshotMeta, SnapshotMetaCodec } from "../../raft/node/snapshot-store.ts";
import { isMissing } from "../data/missing-file.ts";
import { syncAll, syncDirectory } from "../data/sync.ts";
import { requireDamage } from "./error.ts";
import { evictFromCache } from "./reread.ts";

const metaName = "meta.json";
const copyName = "meta.json.copy";

/** Methods take a snapshot's directory. */
export class SnapshotMetadataFiles {
  readonly #codec: SnapshotMetaCodec;
  readonly #log: Log;

  constructor({ codec, log }: { readonly codec: SnapshotMetaCodec; readonly log: Log }) {
    this.#codec = codec;
    this.#log = log;
  }

  /** The caller syncs the directory. */
  async write(folder: string, meta: FileSnapshotMeta): Promise<void> {
    for (const name of [metaName, copyName]) await this.#writeFile(join(folder, name), meta);
  }

  /** Returns the damage of `meta.json` if neither file is intact. */
  async read(folder: string): Promise<FileSnapshotMeta | StorageError> {
    const meta = await this.#readFile(folder, metaName);
    if (!isDamage(meta)) return meta;
    const copy = await this.#readFile(folder, copyName);
    return isDamage(copy) ? meta : copy;
  }

  /** Rereads both files from the disk, and replaces a bad one. Logs a failure instead of rejecting. */
  async repair(folder: string, meta: FileSnapshotMeta): Promise<void> {
    try {
      for (const name of [metaName, copyName]) {
        const found = await this.#readFile(folder, name, true);
        if (!isDamage(found)) continue;
        // Earlier releases write no copy.
        if (name === metaName || !isMissing(found.cause)) {
          this.#log.error("found damaged data: restoring it from its copy", { error: found.message });
        }
        await rm(join(folder, name), { force: true });
        await this.#writeFile(join(folder, name), meta);
        await syncDirectory(folder);
      }
    } catch (error) {
      this.#log.warn("failed to repair a snapshot's metadata", { id: meta.id, error: messageOf(error) });
    }
  }

  async #readFile(folder: string, name: string, evicts = false): Promise<FileSnapshotMeta | StorageError> {
    const path = join(folder, name);
    try {
      await using handle = await open(path, "r");
      if (evicts) evictFromCache(handle);
      const meta = this.#codec.parse(await handle.readFile("utf8"));
      if (meta.id !== basename(folder)) throw new DecodeError(`it has the ID ${meta.id}`);
      return meta;
    } catch (error) {
      return requireDamage(error, path);
    }
  }

  async #writeFile(path: string, meta: FileSnapshotMeta): Promise<void> {
    await using handle = await open(path, "wx", 0o600);
    await handle.writeFile(this.#codec.render(meta));
    await syncAll(handle.fd);
  }
}
