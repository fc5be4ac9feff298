/** Finds an order of writes in which none meets an obstacle, by rehearsing them in memory. */
import { intentionsKind, isAclKind, type SyncObject } from "../../../client/config-sync/objects.ts";
import { compare, type PlanStep } from "../../../client/config-sync/plan.ts";

export interface Obstacle {
  /**
   * `refusal`: servers would refuse it. `access`: it grants too much. `lockout`: the caller loses `acl:write`.
   * `provider`: it updates a JWT provider whose intentions change too.
   */
  readonly type: "refusal" | "access" | "lockout" | "provider";
  readonly cause: string;
  /** The step is tried again once `Rehearsal.apply` returns one of these. */
  readonly dependencies: Iterable<unknown>;
}

/** The state of some kinds. It ignores the steps of others. */
export interface Rehearsal {
  obstacle(step: PlanStep): Obstacle | undefined;
  /** Returns what the step has changed. */
  apply(step: PlanStep): Iterable<unknown>;
  /** Proposes versions of the step's object that may unblock other steps, the least restrictive first. */
  interims(step: PlanStep): Iterable<SyncObject>;
}

/** Tests for a deletion that could open or close access if its replacement were refused. */
export function isLateDeletion({ action, kind }: PlanStep): boolean {
  return action === "delete" && (kind === intentionsKind || isAclKind(kind));
}

export class Schedule {
  /** The steps that have passed, with the interim ones. */
  readonly order: PlanStep[] = [];
  readonly blocked = new Map<PlanStep, Obstacle>();
  readonly #rehearsals: readonly Rehearsal[];
  readonly #waiting = new Map<unknown, Set<PlanStep>>();
  readonly #interims = new Map<PlanStep, SyncObject>();

  /** Takes the changes in the order of their kinds, and schedules all that need no interim write. */
  constructor(changes: readonly PlanStep[], rehearsals: readonly Rehearsal[]) {
    this.#rehearsals = rehearsals;
    const deletions = changes.filter(({ action }) => action === "delete").reverse();
    this.#settle(changes.filter(({ action }) => action !== "delete"));
    this.#settle(deletions.filter((step) => !isLateDeletion(step)));
    this.#settle(deletions.filter(isLateDeletion));
  }

  /** Tries the refused steps again, after a rehearsal has become less strict. */
  retryRefused(): void {
    this.#settle([...this.blocked].flatMap(([step, { type }]) => (type === "refusal" ? step : [])));
  }

  /** Resolves steps that wait for each other, by first writing what is granted both before and after them. */
  addInterims(): void {
    const proposals = new Map<PlanStep, readonly SyncObject[]>();
    for (let count = -1; count < this.order.length;) {
      count = this.order.length;
      // The iteration skips the steps that an earlier interim write has unblocked.
      for (const [step, { type }] of this.blocked) {
        if (type !== "access") continue;
        const untried = proposals.get(step) ?? this.#rehearsals.flatMap((one) => [...one.interims(step)]);
        const at = untried.findIndex((wanted) => this.#obstacle(interimOf(step, wanted)) === undefined);
        proposals.set(step, untried.slice(at + 1));
        const wanted = untried[at];
        if (wanted === undefined) continue;

        const woken = new Set<PlanStep>();
        this.#take(interimOf(this.#current(step), wanted), woken);
        this.#interims.set(step, wanted);
        this.#settle([...woken]);
      }
    }
  }

  /** Returns the step as it follows its last interim write. */
  #current(step: PlanStep): PlanStep {
    const [interim, { live, wanted }] = [this.#interims.get(step), step];
    if (interim === undefined || live === undefined || wanted === undefined) return step;
    const written = { ...live, fields: interim.fields, body: interim.body };
    return { ...compare(wanted, written, live.owner), action: step.action };
  }

  #obstacle(step: PlanStep): Obstacle | undefined {
    for (const rehearsal of this.#rehearsals) {
      const obstacle = rehearsal.obstacle(step);
      if (obstacle !== undefined) return obstacle;
    }
    return undefined;
  }

  /** Retries a step only after a change of what blocked it, since passes over all steps could be quadratic. */
  #settle(steps: readonly PlanStep[]): void {
    for (let round = steps; round.length > 0;) {
      const woken = new Set<PlanStep>();
      for (const step of round) {
        const obstacle = this.#obstacle(step);
        if (obstacle === undefined) {
          this.blocked.delete(step);
          this.#take(this.#current(step), woken);
          continue;
        }

        this.blocked.set(step, obstacle);
        for (const one of obstacle.dependencies) {
          this.#waiting.getOrInsertComputed(one, () => new Set<PlanStep>()).add(step);
        }
      }
      round = [...woken].filter((step) => this.blocked.has(step));
    }
  }

  #take(step: PlanStep, woken: Set<PlanStep>): void {
    this.order.push(step);
    for (const changed of this.#rehearsals.flatMap((one) => [...one.apply(step)])) {
      for (const waiter of this.#waiting.get(changed) ?? []) if (this.blocked.has(waiter)) woken.add(waiter);
      this.#waiting.delete(changed);
    }
  }
}

function interimOf({ live }: PlanStep, wanted: SyncObject): PlanStep {
  return { ...compare(wanted, live, live?.owner ?? ""), action: "update", isInterim: true };
}
