/** Rehearses the steps of config entries. */
import type { RelatedEntries, ServerProgram } from "../../../client/config-sync/background.ts";
import type { ClusterState } from "../../../client/config-sync/cluster.ts";
import { intentionsKind, unitedIntentions, type SyncObject } from "../../../client/config-sync/objects.ts";
import type { PlanStep } from "../../../client/config-sync/plan.ts";
import { providerConflicts } from "../../../client/config-sync/providers.ts";
import type { EntryChange } from "../../../mesh/chain/relations.ts";
import { EntryRehearsal, withoutNewProtocol } from "../../../mesh/config/rehearsal.ts";
import { IntentionTransition } from "../../../mesh/intentions/transition.ts";
import type { Obstacle, Rehearsal } from "./order.ts";

export interface MeshFacts extends RelatedEntries {
  readonly servers: ServerProgram;
  readonly state: ClusterState;
  readonly namespace: string;
}

export function changeOf({ wanted, live }: PlanStep): EntryChange | undefined {
  const { entry } = wanted ?? live ?? {};
  return entry && { entry, isGone: wanted === undefined };
}

export class MeshRehearsal implements Rehearsal {
  /** Set while a step has to pass every program that the servers may run. Once it is cleared, one suffices. */
  suitsAllPrograms = true;
  /** Once it is set, a step passes if entries that the token cannot see may disprove its refusal. */
  toleratesUncertain = false;
  /** The refusals that were tolerated, with the reason to doubt each. */
  readonly uncertain = new Map<PlanStep, string>();
  readonly #facts: MeshFacts;
  readonly #entries: EntryRehearsal;
  readonly #intentions: IntentionTransition;
  readonly #providerConflicts: ReadonlyMap<PlanStep, PlanStep>;

  constructor(changes: readonly PlanStep[], facts: MeshFacts) {
    const { entries, state, servers } = facts;
    // The plan's own reading counts, since the writes check against that one.
    const stored = [...entries, ...state.objects.values().flatMap(({ entry }) => (entry ? [entry] : []))];
    this.#facts = facts;
    this.#entries = new EntryRehearsal(stored, { isConsul: servers === "consul" });
    this.#intentions = new IntentionTransition(
      stored,
      changes.flatMap((step) => changeOf(step) ?? []),
    );
    this.#providerConflicts = providerConflicts(changes, stored);
  }

  obstacle(step: PlanStep): Obstacle | undefined {
    const change = changeOf(step);
    if (change === undefined) return undefined;
    const user = this.#providerConflicts.get(step);
    if (user !== undefined) {
      const cause = `the intentions of ${user.name} use it, and change too`;
      return { type: "provider", cause, dependencies: [] };
    }

    const refusal = this.#refusal(step, change);
    if (refusal !== undefined) return refusal;

    const opening = this.#intentions.opening(change);
    if (opening === undefined) return undefined;
    const cause = `it would let ${opening.source} reach ${opening.destination}`;
    return { type: "access", cause, dependencies: [opening.dependency] };
  }

  apply(step: PlanStep): Iterable<unknown> {
    const change = changeOf(step);
    if (change === undefined) return [];
    return [this.#entries, this.#intentions].map((one) => one.apply(change));
  }

  *interims({ kind, name, live, wanted }: PlanStep): Iterable<SyncObject> {
    if (kind !== intentionsKind || name === "*" || live === undefined || wanted === undefined) return;
    const united = unitedIntentions(live, wanted, this.#facts.namespace);
    if (united.problem?.() === undefined) yield united;
  }

  #refusal(step: PlanStep, change: EntryChange): Obstacle | undefined {
    const { servers, hiddenKinds } = this.#facts;
    // Some versions of Consul validate the first of these, and other servers the second.
    const readings = new Set(servers === "proconsul" ? [change] : [withoutNewProtocol(change), change]);
    const refusals = [...readings].flatMap((one) => this.#entries.refusal(one) ?? []);
    const last = refusals.at(-1);
    if (last === undefined || (!this.suitsAllPrograms && refusals.length < readings.size)) return undefined;

    if (this.toleratesUncertain && (hiddenKinds.length > 0 || last.unlisted !== undefined)) {
      const doubt = last.unlisted === undefined ? "ACLs hide entries" : `the token sees no ${last.unlisted}`;
      this.uncertain.set(step, `${last.problem} (${doubt})`);
      return undefined;
    }
    const dependencies = refusals.flatMap((one) => [...one.dependencies]);
    return { type: "refusal", cause: last.problem, dependencies };
  }
}
