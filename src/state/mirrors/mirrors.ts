/** The table of mirrors, and the keys that each covers. docs/internals/mirrors.md has the invariants. */
import { recordsRoot } from "../../domain/rollouts.ts";
import { assert } from "../../lib/assert.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { StoredMirror } from "../../wire/mirrors/structs.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";
import { features } from "../../wire/gossip/features.ts";

export const mirrors = new Table<StoredMirror>({
  name: "mirrors",
  level: "scope",
  key: ({ Name }) => Name,
  added: {
    level: features.mirrors.level,
    recordName: "Mirror",
    kind: "mirrors",
    clause: "a mirror exists",
    remedy: "Delete the mirrors. Their keys stay.",
  },
  record: {
    type: 56,
    codec: StoredMirror,
    indexOf: ({ ModifyIndex, Progress }) => Math.max(ModifyIndex, Progress.Generation, Progress.AdvanceIndex),
  },
});

export type MirrorMapping = Pick<StoredMirror, "Prefix" | "TargetPrefix" | "Exclude">;

export function targetKeyOf({ Prefix, TargetPrefix }: MirrorMapping, sourceKey: string): ByteString {
  assert(sourceKey.startsWith(Prefix), "only a key below the prefix maps to the target (MR11)");
  return (Prefix === TargetPrefix ? sourceKey : TargetPrefix + sourceKey.slice(Prefix.length)) as ByteString;
}

export function sourceKeyOf({ Prefix, TargetPrefix }: MirrorMapping, targetKey: string): ByteString {
  assert(targetKey.startsWith(TargetPrefix), "only a key below the target maps to the source (MR11)");
  return (Prefix + targetKey.slice(TargetPrefix.length)) as ByteString;
}

/** Tests whether the source's prefix or the target lies among the records of roll-outs, so that nothing is copied. */
export function isWithinRecords({ Prefix, TargetPrefix }: MirrorMapping): boolean {
  return Prefix.startsWith(recordsRoot) || TargetPrefix.startsWith(recordsRoot);
}

/** Returns the source's prefixes that hold its records of roll-outs, or that map to the local ones. */
export function recordExclusions(mirror: MirrorMapping): readonly ByteString[] {
  const { Prefix, TargetPrefix } = mirror;
  if (isWithinRecords(mirror)) return [Prefix];
  return Prefix === "" || TargetPrefix === "" ? [(Prefix + recordsRoot) as ByteString] : [];
}

/** Returns all prefixes of source keys that are not copied. A stored row may lack those of the records. */
export function exclusionsOf(mirror: MirrorMapping): readonly ByteString[] {
  return [...new Set([...(mirror.Exclude ?? []), ...recordExclusions(mirror)])];
}

/** Returns the exclusions that an operator has chosen. */
export function chosenExclusions(mirror: MirrorMapping): readonly ByteString[] {
  const implied = recordExclusions(mirror);
  return (mirror.Exclude ?? []).filter((one) => !implied.includes(one));
}

function isBelowAny(mirror: MirrorMapping, key: string, exclusions: MirrorMapping["Exclude"]): boolean {
  return exclusions?.some((excluded) => sourceKeyOf(mirror, key).startsWith(excluded)) === true;
}

/** The state machine's rule. It reads only the stored exclusions, so that all releases replay a log alike (MR18). */
function storedRowCovers(mirror: MirrorMapping, key: string): boolean {
  return key.startsWith(mirror.TargetPrefix) && !isBelowAny(mirror, key, mirror.Exclude);
}

/** Tests whether a local key is below the target, and neither excluded nor the record of a roll-out. */
export function coversKey(mirror: MirrorMapping, key: string): boolean {
  return storedRowCovers(mirror, key) && !isBelowAny(mirror, key, recordExclusions(mirror));
}

/** Tests whether the mirror may cover a key below a local prefix. */
export function overlapsTree(mirror: MirrorMapping, prefix: string): boolean {
  return coversKey(mirror, mirror.TargetPrefix.startsWith(prefix) ? mirror.TargetPrefix : prefix);
}

/** Tests whether a mirror is neither paused nor stopped. */
export function isRunning({ PausedAt, Deletion }: StoredMirror): boolean {
  return PausedAt === 0 && Deletion === null;
}

/** Returns the mirror with a new generation, which ends its proposals in flight, and compares all its keys. */
export function restarted(mirror: StoredMirror, index: number): StoredMirror {
  return { ...mirror, Progress: { ...mirror.Progress, Generation: index, Position: "" } };
}

/** Restarts the mirror of a key that another command has changed, such as the end of a session. O(mirrors). */
export function noteKeyChange(scope: Scope, index: number, key: string): void {
  const rows = mirrors.scan(scope);
  if (rows.size === 0) return;
  for (const mirror of rows.values()) {
    if (!storedRowCovers(mirror, key)) continue;
    const { Generation, AdvanceIndex } = mirror.Progress;
    if (isRunning(mirror) && Generation !== index && AdvanceIndex !== index) {
      mirrors.put(scope, index, restarted(mirror, index));
    }
    return;
  }
}
