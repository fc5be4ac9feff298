/** Rehearses the steps of config entries. */
import type { RelatedEntries, ServerPrograms } from "../../../client/config-sync/background.ts";
import type { ClusterState } from "../../../client/config-sync/cluster.ts";
import { intentionsKind, unitedIntentions, type SyncObject } from "../../../client/config-sync/objects.ts";
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import type { EntryChange } from "../../../mesh/chain/relations.ts";
import { EntryRehearsal, withoutNewProtocol } from "../../../mesh/config/rehearsal.ts";
import { ProviderTransition } from "../../../mesh/intentions/provider-transition.ts";
import { IntentionTransition } from "../../../mesh/intentions/transition.ts";
import type { Obstacle, Rehearsal } from "./order.ts";

export interface MeshFacts extends RelatedEntries, ServerPrograms {
  readonly state: ClusterState;
  readonly namespace: string;
}

function changeOf({ wanted, live }: PlanStep): EntryChange | undefined {
  const { entry } = wanted ?? live ?? {};
  return entry && { entry, isGone: wanted === undefined };
}

export class MeshRehearsal implements Rehearsal {
  /** Cleared once a predicted refusal may be due to hidden entries. */
  predictsRefusals = true;
  /** Set while a step has to pass every program that the servers may run. Once it is cleared, one suffices. */
  suitsAllVersions: boolean;
  /** The changes that the servers may validate for a given one. */
  readonly #readings: (change: EntryChange) => readonly EntryChange[];
  readonly #namespace: string;
  readonly #entries: EntryRehearsal;
  readonly #intentions: IntentionTransition;
  readonly #providers: ProviderTransition;

  constructor(changes: readonly PlanStep[], facts: MeshFacts) {
    const { entries, state, namespace, consulVersions, isMixed = false } = facts;
    // The plan's own reading counts, since the writes check against that one.
    const stored = [...entries, ...state.objects.values().flatMap(({ entry }) => (entry ? [entry] : []))];
    this.#namespace = namespace;
    const isConsul = consulVersions !== undefined;
    const isKnown = [...new Set(consulVersions)].join() === "1.16.4";
    this.suitsAllVersions = isMixed || (isConsul && !isKnown);
    this.#readings = (change) =>
      isConsul || isMixed
        ? [...new Set([withoutNewProtocol(change), ...(isKnown ? [] : [change])])]
        : [change];
    this.#entries = new EntryRehearsal(stored, { isConsul });
    const written = changes.flatMap((step) => changeOf(step) ?? []);
    this.#intentions = new IntentionTransition(stored, written);
    this.#providers = new ProviderTransition(stored, written);
  }

  obstacle(step: PlanStep): Obstacle | undefined {
    const change = changeOf(step);
    if (change === undefined) return undefined;
    const refusal = this.predictsRefusals ? this.#refusal(change) : undefined;
    if (refusal !== undefined) return refusal;

    const conflict = this.#providers.conflict(change);
    if (conflict !== undefined) {
      const cause = `it would let tokens of the JWT provider ${conflict.provider} reach ${conflict.destination} as neither the cluster nor the files do`;
      return { type: "provider", cause, dependencies: [conflict.dependency] };
    }

    const opening = this.#intentions.opening(change);
    if (opening === undefined) return undefined;
    const cause = `it would let ${opening.source} reach ${opening.destination}`;
    return { type: "access", cause, dependencies: [opening.dependency] };
  }

  apply(step: PlanStep): Iterable<unknown> {
    const change = changeOf(step);
    if (change === undefined) return [];
    return [this.#entries, this.#intentions, this.#providers].map((one) => one.apply(change));
  }

  *interims({ kind, name, live, wanted }: PlanStep): Iterable<SyncObject> {
    if (kind !== intentionsKind || name === "*" || live === undefined || wanted === undefined) return;
    const united = unitedIntentions(live, wanted, this.#namespace);
    if (united.problem?.() === undefined) yield united;
  }

  #refusal(change: EntryChange): Obstacle | undefined {
    const readings = this.#readings(change);
    const refusals = readings.flatMap((one) => this.#entries.refusal(one) ?? []);
    const last = refusals.at(-1);
    if (last === undefined || (!this.suitsAllVersions && refusals.length < readings.length)) return undefined;
    const dependencies = refusals.flatMap((one) => [...one.dependencies]);
    return { type: "refusal", cause: last.problem, dependencies };
  }
}
