/** The file `raft/log-committed` and the archives in `raft/lost-writes`, in memory. */
import { gunzipSync } from "node:zlib";
import type { ByteSource } from "../../../../src/lib/bytes/byte-stream.ts";
import type { LostWritesFolder } from "../../../../src/main/server/server-deps.ts";
import type { LogEnd } from "../../../../src/raft/core/entry.ts";
import type { CommitMarker } from "../../../../src/raft/node/commit-watch.ts";

export class SimLostWrites implements LostWritesFolder {
  /** The workload's keys in each archive, by its path. */
  readonly archives = new Map<string, readonly string[]>();
  #committed: LogEnd | undefined;

  openMarker(): CommitMarker {
    return {
      atStart: this.#committed,
      update: (end) => void (this.#committed = end),
      close: () => Promise.resolve(),
    };
  }

  async store(name: string, archive: ByteSource): Promise<string> {
    const pieces: Uint8Array[] = [];
    for await (const piece of archive) pieces.push(piece.slice());

    const path = `raft/lost-writes/${name}.snap`;
    this.archives.set(
      path,
      gunzipSync(Buffer.concat(pieces))
        .toString("latin1")
        .match(/k\/\d+/gu) ?? [],
    );
    return path;
  }

  list(): Promise<readonly string[]> {
    return Promise.resolve([...this.archives.keys()]);
  }
}
