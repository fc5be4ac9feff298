/**
 * Declares the limits on sizes whose cost is not linear, such as a name that each check repeats.
 *
 * They apply before a proposal, and only to growth. Apply, a full restore, replication and a peer's import never
 * consult them, since servers of all releases must agree there. `docs/reference/limits.md` lists each.
 */
import * as codes from "./errors/codes.ts";

export interface SizeLimit {
  /** Names the measured field or product, as the subject of a sentence. */
  readonly subject: string;
  readonly max: number;
  /** Plural noun. */
  readonly unit: string;
}

const kibibyte = 1024;

export const sizeLimits = {
  nodeName: { subject: "a node's name", max: kibibyte, unit: "bytes" },
} as const satisfies Record<string, SizeLimit>;

/** Returns the refusal of a size above its limit, unless the stored object is already as large. */
export function sizeProblem(limit: SizeLimit, size: number, storedSize = 0): string | undefined {
  if (size <= Math.max(limit.max, storedSize)) return undefined;
  return `${codes.sizeExceeded.text}: ${limit.subject} may have at most ${limit.max} ${limit.unit}`;
}
