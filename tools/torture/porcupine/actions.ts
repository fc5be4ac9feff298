/** Random requests on the keys of one history. */
import { must } from "../../../src/lib/assert.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import { folders, keys, type Action, type Step } from "./history.ts";

const plain = (step: Step): Action => ({ isTxn: false, steps: [step] });
const txn = (...steps: Action["steps"]): Action => ({ isTxn: true, steps });

function pick<T>(rng: Rng, choices: readonly T[]): T {
  return must(choices[rng.below(choices.length)], "there are choices");
}

export function drawRead(rng: Rng): Action {
  const get = (): Step => ({ verb: "get-or-empty", key: pick(rng, keys) });
  const tree: Step = { verb: "get-tree", key: pick(rng, ["", ...folders]) };
  return pick(rng, [plain(get()), plain(tree), plain(tree), txn(get(), get(), tree)]);
}

/** `value` must be unique. `indexes` has the last `ModifyIndex` seen of each key, so that some conditions hold. */
export function drawWrite(rng: Rng, value: string, indexes: ReadonlyMap<string, number>): Action {
  const key = pick(rng, keys);
  const otherKeys = keys.filter((one) => one !== key);
  const index = indexes.get(key) ?? 0;
  const set: Step = { verb: "set", key, value };
  const setOther: Step = { verb: "set", key: pick(rng, otherKeys), value };
  const cas: Step = { verb: "cas", key, value, index };
  const deleteTree: Step = { verb: "delete-tree", key: pick(rng, ["", ...folders, ...folders]) };
  return pick(rng, [
    plain(set),
    plain(set),
    plain(cas),
    plain({ verb: "delete", key }),
    plain({ verb: "delete-cas", key, index }),
    plain(deleteTree),
    txn(set, setOther),
    txn(set, setOther, { verb: "get-tree", key: "" }),
    txn({ verb: "get-or-empty", key }, { verb: "delete", key }, setOther),
    txn(deleteTree, set, setOther),
    // The conditions come last, so that a refusal must roll a write back.
    txn(setOther, cas),
    txn(setOther, { verb: "check-index", key, index }),
    txn(setOther, { verb: "check-not-exists", key }),
  ]);
}
