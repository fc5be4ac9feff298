import type { ProcessMemory } from "../../lib/scheduling/heap.ts";
import { memoryLimitBytes } from "./memory-limit.ts";
import { readTextOrEmpty } from "./read-text.ts";

export const processMemory: ProcessMemory = {
  limitBytes: memoryLimitBytes,
  usedBytes,
  collectInBackground,
  collect,
};

function usedBytes(): number {
  const kibibytes = /^RssAnon:\s+(\d+)/mu.exec(readTextOrEmpty("/proc/self/status"))?.[1];
  return kibibytes === undefined ? process.memoryUsage.rss() : Number(kibibytes) * 1024;
}

/** Does nothing on Node, whose collector counts buffers itself. */
function collectInBackground(): void {
  if (typeof Bun !== "undefined") Bun.gc(false);
}

function collect(): void {
  if (typeof Bun !== "undefined") return void Bun.gc(true);

  // Node exposes its collector only to contexts that are created with this flag.
  process.getBuiltinModule("node:v8").setFlagsFromString("--expose-gc");
  process.getBuiltinModule("node:vm").runInNewContext("gc(); gc()");
}
