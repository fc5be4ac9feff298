/** Reacts to a shortage of disk space, and decides whether a leader has room for new data. */
import type { Log } from "../../../lib/log.ts";
import type { RaftCore } from "../../core/core.ts";
import type { Driver } from "../driver.ts";
import type { DiskSpace } from "./disk-space.ts";

export class Headroom {
  /** Size of the proposals in flight, which no measurement includes yet. */
  pendingBytes = 0;
  readonly #space: DiskSpace | undefined;
  readonly #core: RaftCore;

  /** Follows `space` for as long as that is measured. */
  constructor(
    { space, log }: { readonly space?: DiskSpace | undefined; readonly log: Log },
    core: RaftCore,
    driver: Pick<Driver, "input">,
  ) {
    this.#space = space;
    this.#core = core;

    let wasShort = false;
    space?.onMeasured(() => {
      const { isShort, freeBytes: free, reserveBytes: reserve } = space;
      if (isShort === wasShort) return;
      wasShort = isShort;
      if (isShort) log.warn("the disk is short of space: using the reserve", { free, reserve });
      else log.info("the disk has room again", { free, reserve });
      driver.input({ kind: "diskShort", isShort });
    });
  }

  /** See `Consensus.isReserveSpent`. */
  isReserveSpent(): boolean {
    const space = this.#space;
    return space?.isShort === true && space.freeBytes - 2 * this.pendingBytes < space.reserveBytes;
  }

  /** See `Consensus.lacksRoom`. */
  lacksRoom(bytes: number): boolean {
    if (this.#core.lacksRoom) return true;
    // The core lets a short leader pass only while it hands over, so that the write is retried at its successor.
    if (this.#space?.isShort === true && this.#core.status().leadsUntilMs === -Infinity) return false;
    const spareBytes = this.#space?.spareBytes;
    // New data takes its size twice: in the log, and in the next snapshot.
    return spareBytes !== undefined && 2 * (this.pendingBytes + bytes) > Math.max(0, spareBytes);
  }
}
