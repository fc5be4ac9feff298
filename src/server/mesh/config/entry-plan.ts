/**
 * Orders the writes that take a secondary datacenter's config entries to those of the primary one.
 *
 * The log validates each entry against the others, and has no batch command that Consul's servers could apply. After
 * an outage the primary's intermediate states are lost, and there may be no valid order of the final ones: a service
 * and its ingress listener cannot change their protocol one after the other. Such a deadlock is broken by detours:
 * temporary writes that lift a constraint. Plans are tried on a copy of the state, so the log only gets one that works,
 * with no detour that it could do without.
 */
import { completeCommand } from "../../../ports/consensus.ts";
import { readConfigEntries } from "../../../state/mesh/config-entries.ts";
import { proposeConfigEntry } from "../../../fsm/mesh/config-commands.ts";
import { StateStore } from "../../../state/store/store.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { qualifiedNameOf } from "../../../wire/structs/config/references.ts";
import { isSameEntry } from "../../../wire/structs/config/rules/entry-rules.ts";
import { detoursFor, type Detour, type Step } from "./entry-detours.ts";
import { configKey } from "../../../wire/structs/config/stored-entry.ts";
import { stateMachine } from "../../../fsm/state-machine.ts";
import type { Scope } from "../../../state/store/scope.ts";
import { VersionGate } from "../../../wire/gossip/version-gate.ts";

/** Entries by `entryKey`. */
export type Entries = ReadonlyMap<string, ConfigEntry>;

/** Takes a step. Rejects with `RpcError` if validation refuses it. */
export type TakeStep = (step: Step) => Promise<void>;

export const entryKey = (entry: ConfigEntry): string => configKey(entry.Kind, qualifiedNameOf(entry));

export function byKey(entries: readonly ConfigEntry[]): Entries {
  return new Map(entries.map((entry) => [entryKey(entry), entry]));
}

/** Lists the deletions and upserts that make `local` equal to `wanted`. */
export function directSteps(local: Entries, wanted: Entries): readonly Step[] {
  const steps: Step[] = [];
  for (const [key, Entry] of local) if (!wanted.has(key)) steps.push({ Entry, Op: "delete" });
  for (const [key, Entry] of wanted) {
    const present = local.get(key);
    if (present === undefined || !isSameEntry(present, Entry)) steps.push({ Entry, Op: "upsert" });
  }
  return steps;
}

export interface Refused {
  readonly step: Step;
  readonly error: RpcError;
}

/** Takes steps, and retries refused ones for as long as others succeed. Returns those that stay refused. */
export async function takeAll(steps: readonly Step[], take: TakeStep): Promise<readonly Refused[]> {
  const refused: Refused[] = [];
  for (const step of steps) {
    try {
      await take(step);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      refused.push({ step, error });
    }
  }
  return refused.length === steps.length ? refused : takeAll(stepsOf(refused), take);
}

const stepsOf = (refused: readonly Refused[]): readonly Step[] => refused.map(({ step }) => step);

export interface Deadlock {
  readonly store: Scope;
  /** The goal for all kinds, those included that are not replicated. */
  readonly wanted: Entries;
  /** Yields to the event loop. */
  yieldTurn(): Promise<void>;
}

/** Steps tried between two yields. */
const stepsPerTurn = 64;

/** Plans writes that replicate at least one refused entry and undo their detours; `undefined` if there are none. */
export async function planDetours(deadlock: Deadlock): Promise<readonly Step[] | undefined> {
  const local = readConfigEntries(deadlock.store, "");
  const stuck = new Set(directSteps(byKey(local), deadlock.wanted).map(({ Entry }) => entryKey(Entry)));
  const all = detoursFor(local, [...deadlock.wanted.values()]);
  const isStuck = ({ Entry }: Detour): boolean => stuck.has(entryKey(Entry));
  const candidates = [...all.filter(isStuck), ...all.filter((one) => !isStuck(one))];
  let best: readonly Step[] | undefined;
  const works = async (detours: readonly Detour[]): Promise<boolean> => {
    const { taken, left } = await simulate(deadlock, detours);
    const untouched = new Set(stuck);
    for (const { Entry } of taken) untouched.delete(entryKey(Entry));
    if (left.length >= stuck.size || !left.every(({ Entry }) => untouched.has(entryKey(Entry)))) return false;
    best = taken;
    return true;
  };
  for (let count = 1; count < candidates.length * 2; count *= 2) {
    const some = candidates.slice(0, count);
    if (!(await works(some))) continue;
    await works(await fewest([], some, works));
    break;
  }
  return best;
}

/** Reduces `candidates`, which work together with `retained`, to a minimal subset that does (QuickXplain). */
async function fewest(
  retained: readonly Detour[],
  candidates: readonly Detour[],
  works: (detours: readonly Detour[]) => Promise<boolean>,
): Promise<readonly Detour[]> {
  if (await works(retained)) return [];
  if (candidates.length <= 1) return candidates;
  const early = candidates.slice(0, candidates.length >> 1);
  const ofLate = await fewest([...retained, ...early], candidates.slice(early.length), works);
  return [...(await fewest([...retained, ...ofLate], early, works)), ...ofLate];
}

/** Takes the detours and then the direct steps on a copy of the state. */
async function simulate(
  { store, wanted, yieldTurn }: Deadlock,
  detours: readonly Detour[],
): Promise<{ readonly taken: readonly Step[]; readonly left: readonly Step[] }> {
  const scratch = StateStore.copyOf(store);
  const fsm = stateMachine(scratch);
  const log = {
    gate: VersionGate.ofNoServers(),
    propose: async (command: Uint8Array): Promise<unknown> => completeCommand(fsm.apply(0, command)),
  };

  const taken: Step[] = [];
  let tries = 0;
  const take: TakeStep = async ({ Entry, Op }) => {
    const isTurnOver = tries % stepsPerTurn === 0;
    tries += 1;
    if (isTurnOver) await yieldTurn();
    await proposeConfigEntry(log, { Datacenter: "", Token: "", Entry, Op }, "copy");
    taken.push({ Entry, Op });
  };

  await takeAll(detours, take);
  const held = new Set(detours.filter(({ isHeld }) => isHeld).map(({ Entry }) => entryKey(Entry)));
  const steps = directSteps(byKey(readConfigEntries(scratch, "")), wanted);
  const isHeld = ({ Entry }: Step): boolean => held.has(entryKey(Entry));
  let left = stepsOf(
    await takeAll(
      steps.filter((step) => !isHeld(step)),
      take,
    ),
  );
  for (const step of steps.filter(isHeld)) left = stepsOf(await takeAll([step, ...left], take));
  return { taken, left };
}
