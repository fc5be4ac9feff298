/** Log command 62, and the stored limits of the key history. */
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { DecodeError } from "../../lib/errors.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { applyClockStep } from "../../state/kv/clock-step.ts";
import { defaultHistoryLimits, HistoryLimits } from "../../state/kv/history-limits.ts";
import { purgeHistory, trimHistory, discardHistory, dropListedChanges } from "../../state/kv/history.ts";
import type { StateStore } from "../../state/store/store.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { fromJsonValue } from "../../wire/schema/struct.ts";
import { KeyHistoryCommand, KeyHistoryLimits } from "../../wire/kv/history.ts";
import { commandType, notUnderstood, type Command } from "../command.ts";
import { shrinkHistories } from "../../state/namespaces/history-allowance.ts";

function* trimAndDropListed(store: StateStore, index: number, Time: number): SlicedWork<void> {
  yield* dropListedChanges(store);
  yield* trimHistory(store, index, Time);
}

function apply(
  store: StateStore,
  index: number,
  { Op, Key, Time, TimeBefore, DropsListed, SkipsCompaction: skipsCompaction }: KeyHistoryCommand,
): unknown {
  switch (Op) {
    case "purge":
      return purgeHistory(store, index, { matches: (key) => key === Key, skipsCompaction });
    case "purge-tree":
      return purgeHistory(store, index, { matches: (key) => key.startsWith(Key), skipsCompaction });
    case "trim":
      return DropsListed ? trimAndDropListed(store, index, Time) : trimHistory(store, index, Time);
    case "shrink":
      recordLogUse(store, index, "history-allowance");
      return shrinkHistories(store, index);
    case "discard":
      return discardHistory(store, index);
    case "clock-step":
      recordLogUse(store, index, "clock-step");
      return applyClockStep(store, index, { fromMs: TimeBefore, toMs: Time });
    default:
      return notUnderstood;
  }
}

/** Servers that keep no history skip it. */
export const kvHistoryCommand: Command<KeyHistoryCommand, unknown> = {
  type: commandType.kvHistory,
  codec: KeyHistoryCommand,
  isOptional: true,
  isLong: () => true,
  apply,
};

/** Parses stored limits. Returns the defaults if there are none, or if they are unreadable. */
export function parseHistoryLimits(text: string | undefined): HistoryLimits {
  if (text === undefined) return defaultHistoryLimits;
  try {
    return new HistoryLimits(fromJsonValue(KeyHistoryLimits, parseJsonText(text), "stored"));
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return defaultHistoryLimits;
  }
}
