import { expect, test } from "bun:test";
import { runSeedsUntil } from "../../../test/support/seed.ts";
import { seededRng } from "../../lib/rng.ts";
import {
  activeContenders,
  contenders,
  isHolding,
  isWaiting,
  occupiesSlot,
} from "../../state/locks/contenders.ts";
import { kvs } from "../../state/kv/tables.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { usageOf } from "../../state/namespaces/usage.ts";
import { sessions } from "../../state/sessions/table.ts";
import { Refusal } from "../../state/store/refusal.ts";
import type { Scope } from "../../state/store/scope.ts";
import { StateStore } from "../../state/store/store.ts";
import type { Contender } from "../../wire/locks/structs.ts";
import { stateMachine } from "../state-machine.ts";
import { randomCommand } from "../testing/random-commands.ts";
import { itemStates } from "../../state/queues/item-state.ts";
import { completeCommand } from "../../ports/consensus.ts";

const canShare = (rows: readonly Contender[]): boolean =>
  rows.length < 2 || rows.every(({ Mode, Limit }) => Mode === "shared" && rows.length <= (Limit || Infinity));

function brokenInvariant(scope: Scope, { Key, State, Session }: Contender): string | undefined {
  const active = activeContenders(scope, Key);
  const occupants = active.filter(occupiesSlot);
  const holders = active.filter(isHolding).map((row) => row.Session);
  const waiter = active.find(isWaiting);
  if (!canShare(occupants)) return "CO1";
  if (waiter !== undefined && waiter.Mode !== "barrier" && canShare([...occupants, waiter])) return "CO2";
  const named = kvs.get(scope, Key)?.Session ?? "";
  if (holders.length > 0 && !holders.includes(named)) return "CO3";
  if (holders.length === 0 && active.length > 0 && named !== "") return "CO4";
  return State === "delaying" || sessions.has(scope, Session.toLowerCase())
    ? undefined
    : "an ended session contends";
}

/** A restore counts the usage again, so a comparison finds a counter that has drifted. */
function contentsOf(store: StateStore): unknown {
  return namespaceScopes(store).map((scope) => [
    contenders.all(scope),
    kvs.all(scope),
    [...kvs.counts(scope).entries()],
    usageOf(scope),
  ]);
}

/** Returns the refusals and the states of contenders that occurred. */
function run(seed: number): string[] {
  const rng = seededRng(seed);
  const [store, restored] = [new StateStore(), new StateStore()];
  const [fsm, follower] = [stateMachine(store), stateMachine(restored)];
  const events = new Set<string>();
  for (let index = 1; index <= 1_000; index += 1) {
    const command = randomCommand(rng, store, index);
    const result = completeCommand(fsm.apply(index, command));
    expect(completeCommand(follower.apply(index, command)), `seed ${seed}, index ${index}`).toEqual(result);
    if (result instanceof Refusal) events.add(result.text);
    for (const scope of namespaceScopes(store)) {
      for (const row of contenders.all(scope)) {
        const broken = brokenInvariant(scope, row);
        if (broken !== undefined) throw new Error(`seed ${seed}, index ${index}: ${broken}`);
        events.add(`${row.State} ${row.Mode}`);
      }
    }
    for (const scope of namespaceScopes(store)) {
      for (const [group] of kvs.counts(scope).entries()) events.add(`${group.split("/")[0]} item`);
    }
    if (index % 200 > 0) continue;
    follower.restore(Buffer.concat([...follower.snapshot()]));
    expect(contentsOf(restored)).toEqual(contentsOf(store));
  }
  return [...events];
}

test("random commands on a few keys keep the invariants, and a server that loads snapshots stays identical", () => {
  const locks = ["waiting", "paused", "holding", "delaying"].flatMap((state) => [
    `${state} exclusive`,
    `${state} shared`,
  ]);
  const refusals = [/may have \d+ key/u, /may have \d+ bytes/u, "is being deleted", "does not exist"];
  runSeedsUntil(
    [
      ...locks,
      "waiting barrier",
      "paused barrier",
      ...itemStates.map((state) => `${state} item`),
      ...refusals,
    ],
    run,
  );
}, 120_000);
