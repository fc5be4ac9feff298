/** Searches one source of join addresses for a pool with a live server, without joining it. */
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Member } from "../../ports/members.ts";

export interface SearchDeps {
  readonly lan: Pick<GossipNode, "preview">;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Judges the pool behind one entry of the source. A foreign pool is ignored. */
  judge(entry: string, alive: readonly Member[]): "server" | "unfamiliar" | "serverless" | "foreign";
  changed(): void;
}

/** Addresses are asked in waves of 1, 2, 4, …, so that dead ones cost little time and live ones little load. */
const waveMs = 200;
const waveSizeMax = 64;
/** Ends the search in a large pool that has lost or replaced its servers. */
const missesMax = 16;

export class SourceSearch {
  entries: readonly string[] = [];
  /** The first address that leads to a live server. */
  found: string | undefined;
  /** Addresses that lead only to unknown servers: either those are new, or the peer has moved to another cluster. */
  readonly unfamiliar: string[] = [];
  readonly serverless: string[] = [];
  readonly problems: string[] = [];
  isOver = false;
  #waiting: string[] = [];

  /** `entries` must not reject. */
  constructor(deps: SearchDeps, entries: Promise<readonly string[]>) {
    void this.#run(deps, entries);
  }

  /** Asks no further address. */
  stop(): void {
    this.#waiting = [];
  }

  async #run(deps: SearchDeps, entries: Promise<readonly string[]>): Promise<void> {
    const { clock, signal } = deps;
    this.entries = await entries;
    this.#waiting = [...this.entries];
    const waves: Promise<unknown>[] = [];
    for (let size = 1; this.#waiting.length > 0; size = Math.min(2 * size, waveSizeMax)) {
      const misses = this.serverless.length + this.unfamiliar.length;
      if (signal.aborted || this.found !== undefined || misses >= missesMax) break;
      const wave = Promise.all(this.#waiting.splice(0, size).map((entry) => this.#preview(deps, entry)));
      waves.push(wave);
      const onEnd = (wake: () => void): Disposable => {
        void wave.then(wake);
        return new DisposableStack();
      };
      await pauseOrChange(onEnd, { clock, delayMs: waveMs, signal });
    }
    await Promise.all(waves);
    this.isOver = true;
    deps.changed();
  }

  #preview({ lan, judge, changed }: SearchDeps, entry: string): Promise<void> {
    return lan.preview(entry, (preview) => {
      if ("problem" in preview) return void this.problems.push(preview.problem);
      const verdict = judge(entry, preview.alive);
      if (verdict === "server") this.found ??= preview.address;
      else if (verdict !== "foreign") this[verdict].push(preview.address);
      return changed();
    });
  }
}
