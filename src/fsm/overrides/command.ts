/** Log command 51: starts, ends and expires drains and weight overrides. */
import { afterWork } from "../../lib/async/sliced-work.ts";
import { features } from "../../wire/gossip/features.ts";
import { OverrideCommand, isOverrideOp } from "../../wire/overrides/structs.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { changeOverrides, startsOverride, type OverrideOutcome } from "../../state/overrides/change.ts";
import { expireOverrides } from "../../state/overrides/lifetime.ts";
import { commandType, notUnderstood, type Command } from "../command.ts";

export const overrideCommand: Command<OverrideCommand, OverrideOutcome | typeof notUnderstood> = {
  type: commandType.override,
  codec: OverrideCommand,
  isSparse: true,
  // An end is proposed only for a stored record, which keeps older servers out. One that waits must not block it.
  feature: ({ Op }) => (startsOverride(Op) ? features.overrides : undefined),
  isLong: () => true,
  apply: (store, index, command) => {
    const { Op, Stamp } = command;
    recordLogUse(store, index, "override");
    if (isOverrideOp(Op)) return changeOverrides(store, index, { ...command, Op });
    if (Op !== "expire") return notUnderstood;
    return afterWork(expireOverrides(store, { index, Time: Stamp.Time }), () => ({
      changed: [],
      endangered: [],
    }));
  },
};
