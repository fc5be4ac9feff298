import type { Heap } from "../../lib/scheduling/heap.ts";
import { memoryLimitBytes } from "./memory-limit.ts";
import { readTextOrEmpty } from "./read-text.ts";

/** Less is not better: each collection promotes the chunks in flight, and those wait for a full one. */
const garbageBytesMax = 12 * 1024 * 1024;

/** Requests no background collections on Node, whose collector counts buffers itself. */
export class ProcessHeap implements Heap {
  readonly #readLimitBytes: () => number;
  #garbageBytes = 0;

  constructor(readLimitBytes: () => number = memoryLimitBytes) {
    this.#readLimitBytes = readLimitBytes;
  }

  get limitBytes(): number {
    return this.#readLimitBytes();
  }

  usedBytes(): number {
    const kibibytes = /^RssAnon:\s+(\d+)/mu.exec(readTextOrEmpty("/proc/self/status"))?.[1];
    return kibibytes === undefined ? process.memoryUsage.rss() : Number(kibibytes) * 1024;
  }

  recordGarbage(bytes: number): void {
    this.#garbageBytes += bytes;
    if (this.#garbageBytes < garbageBytesMax) return;

    this.#garbageBytes = 0;
    if (typeof Bun !== "undefined") Bun.gc(false);
  }

  collect(): void {
    if (typeof Bun !== "undefined") return void Bun.gc(true);

    // Node exposes its collector only to contexts that are created with this flag.
    process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
    process.getBuiltinModule("node:vm").runInNewContext("gc(); gc()");
  }
}
