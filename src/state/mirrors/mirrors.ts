/** The table of mirrors, and the keys that each covers. docs/internals/mirrors.md has the invariants. */
import { assert } from "../../lib/assert.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import { StoredMirror } from "../../wire/mirrors/structs.ts";
import type { Scope } from "../store/scope.ts";
import { Table } from "../store/table.ts";

export const mirrors = new Table<StoredMirror>({
  name: "mirrors",
  level: "scope",
  key: ({ Name }) => Name,
  added: {
    level: featureLevels.mirrors,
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

/** Tests whether a local key is below the target, and not excluded. */
export function coversKey(mirror: MirrorMapping, key: string): boolean {
  if (!key.startsWith(mirror.TargetPrefix)) return false;
  return mirror.Exclude?.some((excluded) => sourceKeyOf(mirror, key).startsWith(excluded)) !== true;
}

/** Tests whether the mirror may cover a key below a local prefix. */
export function overlapsTree(mirror: MirrorMapping, prefix: string): boolean {
  return mirror.TargetPrefix.startsWith(prefix) || coversKey(mirror, prefix);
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
    if (!coversKey(mirror, key)) continue;
    const { Generation, AdvanceIndex } = mirror.Progress;
    if (isRunning(mirror) && Generation !== index && AdvanceIndex !== index)
      mirrors.put(scope, index, restarted(mirror, index));
    return;
  }
}
