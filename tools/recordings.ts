/** Fixtures recorded from Consul: protocol bytes, conversations, and the names of its flags and config keys. */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/** Directory of the recordings, filled by `tools/compare/conversations/take-recordings.ts`. */
export const recordings: string = join(import.meta.dirname, "../test/fixtures");

/** Returns a parsed test vector file. */
export function vectorFile(file: string): unknown {
  return JSON.parse(readFileSync(join(recordings, "vectors", file), "utf8"));
}

/** Returns the vectors of a file. */
export function vectorsOf<Vector>(file: string): readonly Vector[] {
  return (vectorFile(file) as { readonly vectors: readonly Vector[] }).vectors;
}

/** Returns the Raft commands with which a Consul leader wrote intentions, and the intentions that it then listed. */
export function intentionLog(): {
  readonly log: readonly { readonly index: number; readonly hex: string }[];
  readonly intentions: readonly unknown[];
} {
  return JSON.parse(readFileSync(join(recordings, "intention-log.json"), "utf8")) as ReturnType<
    typeof intentionLog
  >;
}

/** Returns Consul's `agent` flags (without the dash) and config keys. */
export function consulSurface(): {
  readonly agentFlags: readonly string[];
  readonly configKeys: readonly string[];
} {
  return JSON.parse(readFileSync(join(recordings, "surface.json"), "utf8")) as ReturnType<
    typeof consulSurface
  >;
}
