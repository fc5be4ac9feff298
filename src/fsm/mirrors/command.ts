/** Log command 56: the definition of a mirror, and each state of its source that it applies. */
import { afterWork, type SlicedWork } from "../../lib/async/sliced-work.ts";
import * as codes from "../../domain/errors/codes.ts";
import { mirrorsMax } from "../../domain/mirrors.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import { quoteGo, quoteGoBytes } from "../../lib/go/quote.ts";
import { kvDelete, kvSet } from "../../state/kv/kv.ts";
import { isRunning, mirrors, restarted } from "../../state/mirrors/mirrors.ts";
import { kvs } from "../../state/kv/tables.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { MirrorCommand, MirrorProgress, type StoredMirror } from "../../wire/mirrors/structs.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { commandType } from "../command.ts";
import { keyCommand } from "../kv/key-command.ts";
import { features } from "../../wire/gossip/features.ts";

/** Returns the stored mirror, or the deleted one. */
export const mirrorCommand = keyCommand<MirrorCommand, StoredMirror | Refusal>({
  type: commandType.mirror,
  codec: MirrorCommand,
  isSparse: true,
  feature: ({ Op, Time }) => (Op === "feeds" && Time !== 0 ? features.sourceRestores : features.mirrors),
  touches: ({ Puts, Deletes }) =>
    [...(Deletes ?? []), ...(Puts ?? []).map(({ Key }) => Key)].map((name) => ({ name, extent: "key" })),
  isLong: (_scope, { Op }) => Op === "advance",
  isKeyless: ({ Op }) => Op !== "advance",
  // An outdated step leaves the clock of the history alone.
  enter: (scope, command, write) =>
    isNextStep(mirrors.get(scope, command.Name), command) ? write([scope]) : write([]),
  apply: (scope, index, command) => {
    const { Op, Name, ModifyIndex, Mirror } = command;
    const existing = mirrors.get(scope, Name);
    if ((existing?.ModifyIndex ?? 0) !== ModifyIndex) return changedMeanwhile(Name);
    if (Op === "put" && Mirror !== null) return put(scope, index, { given: Mirror, existing });
    if (existing === undefined) return new Refusal(`${codes.mirrorNotFound.text}: ${quoteGo(Name)}`);
    if (Op === "delete") return mirrors.delete(scope, index, Name) ?? existing;
    const changed = change(existing, index, command);
    if (changed instanceof Refusal || changed === existing) return changed;
    // Stored first, so that `noteKeyChange` recognizes the mirror's own writes.
    mirrors.put(scope, index, changed);
    return Op === "advance" ? afterWork(writeKeys(scope, index, command), () => changed) : changed;
  },
});

/** Tests if a step continues from the mirror's stored definition and progress. */
function isNextStep(mirror: StoredMirror | undefined, { ModifyIndex, Progress }: MirrorCommand): boolean {
  return (
    mirror?.ModifyIndex === ModifyIndex &&
    Progress?.Generation === mirror.Progress.Generation &&
    Progress.AdvanceIndex === mirror.Progress.AdvanceIndex
  );
}

function conflict(text: string): Refusal {
  return new Refusal(`${codes.mirrorConflict.text}: ${text}`);
}

function changedMeanwhile(name: string): Refusal {
  return conflict(`${quoteGo(name)} has changed meanwhile`);
}

function put(
  scope: Scope,
  index: number,
  { given, existing }: { readonly given: StoredMirror; readonly existing: StoredMirror | undefined },
): StoredMirror | Refusal {
  const others = mirrors.all(scope).filter(({ Name }) => Name !== given.Name);
  if (others.length >= mirrorsMax) return conflict(`a namespace can have at most ${mirrorsMax} mirrors`);
  const target = given.TargetPrefix;
  const other = others.find(
    (one) => one.TargetPrefix.startsWith(target) || target.startsWith(one.TargetPrefix),
  );
  if (other !== undefined) {
    return conflict(
      `the target ${quoteGoBytes(target)} overlaps ${quoteGoBytes(other.TargetPrefix)} of the mirror ${quoteGo(other.Name)}`,
    );
  }

  // Keys that the mirror did not cover before are local ones, which only a first copy guards.
  const kept = existing !== undefined && coversNoMore(given, existing) ? existing : undefined;
  const row: StoredMirror = {
    ...given,
    PausedAt: existing?.PausedAt ?? 0,
    Deletion: null,
    Confirmed: "",
    Feeds: kept !== undefined && isSameValue(kept.From, given.From) ? kept.Feeds : null,
    Progress: kept?.Progress ?? MirrorProgress.zero,
    CreateIndex: existing?.CreateIndex ?? index,
    ModifyIndex: index,
  };

  const stored = restarted(row, index);
  mirrors.put(scope, index, stored);
  return stored;
}

function coversNoMore(given: StoredMirror, existing: StoredMirror): boolean {
  return (
    given.Prefix === existing.Prefix &&
    given.TargetPrefix === existing.TargetPrefix &&
    (existing.Exclude ?? []).every((one) => given.Exclude?.some((other) => one.startsWith(other)) === true)
  );
}

function change(mirror: StoredMirror, index: number, command: MirrorCommand): StoredMirror | Refusal {
  const { Op, Confirm, Progress } = command;
  switch (Op) {
    case "pause":
      if (mirror.PausedAt !== 0) return mirror;
      return restarted({ ...mirror, PausedAt: command.Time, Deletion: null, Confirmed: "" }, index);

    case "resume":
      if (Confirm !== "" && Confirm !== mirror.Deletion?.ID) {
        return conflict(
          `no deletion with the ID ${quoteGo(Confirm)} awaits confirmation: read the mirror again`,
        );
      }
      if (isRunning(mirror)) return mirror;
      return restarted({ ...mirror, PausedAt: 0, Deletion: null, Confirmed: Confirm }, index);

    case "feeds":
      return { ...mirror, Feeds: command.Feeds, SourceRestoredAt: command.Time || mirror.SourceRestoredAt };

    case "hold":
    case "advance":
      if (Progress === null || !isNextStep(mirror, command)) return changedMeanwhile(mirror.Name);
      return Op === "hold"
        ? restarted({ ...mirror, Deletion: command.Deletion, Confirmed: "" }, index)
        : { ...mirror, Confirmed: "", Progress: { ...Progress, AdvanceIndex: index } };

    case "put":
    case "delete":
    default:
      return new Refusal(`Invalid mirror operation '${Op}'`);
  }
}

/** A lock that was taken while the mirror was paused lasts until its session ends. */
function* writeKeys(scope: Scope, index: number, { Puts, Deletes }: MirrorCommand): SlicedWork<void> {
  for (const key of Deletes ?? []) {
    kvDelete(scope, index, key);
    yield;
  }
  for (const { Key, Flags, Value } of Puts ?? []) {
    const LockIndex = kvs.get(scope, Key)?.LockIndex ?? 0;
    kvSet(scope, index, DirEntry.make({ Key, Flags, Value: Value?.length === 0 ? null : Value, LockIndex }));
    yield;
  }
}
