/**
 * Fits registrations into their namespace's quota.
 *
 * The agent asks the servers for room first. Concurrent registrations can all get the same room, so their sync decides,
 * and the rows that it could not store are removed again.
 */
import { isNamespaceFull } from "../../domain/errors/match.ts";
import { localCheckId, localServiceId } from "../../domain/local-ids.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { LocalState, Row } from "./local-state.ts";
import type { CheckPlan, ServicePlan, WantedService } from "./planner.ts";

/** The rows that a registration adds to a namespace. */
export interface Growth {
  readonly namespace: string;
  readonly Instances: number;
  readonly Checks: number;
}

export function growthOf(state: LocalState, namespace: string, wanted: readonly WantedService[]): Growth {
  let [Instances, Checks] = [0, 0];
  for (const { service, checks } of wanted) {
    if (state.service(localServiceId(service)) === undefined) Instances += 1;
    Checks += Math.max(0, checks.length - state.checksOf(localServiceId(service), false).length);
  }
  return { namespace, Instances, Checks };
}

interface Remover {
  removeService(id: string): Promise<void>;
  removeCheck(id: string): Promise<void>;
}

interface Written {
  readonly rows: ReadonlyMap<string, Row<unknown>>;
  readonly id: string;
  readonly isNew: boolean;
  readonly removal: keyof Remover;
}

/** The rows of one registration. */
export class Admission {
  readonly #state: LocalState;
  readonly #written: Written[] = [];

  constructor(state: LocalState) {
    this.#state = state;
  }

  /** Call it before the plan is applied. */
  addService({ service, checks }: ServicePlan): void {
    if (!service.Namespace) return;
    const id = localServiceId(service);
    const isNew = this.#state.service(id) === undefined;
    this.#written.push({ rows: this.#state.services, id, isNew, removal: "removeService" });
    for (const check of checks) this.addCheck(check);
  }

  /** Call it before the plan is applied. */
  addCheck({ check }: Pick<CheckPlan, "check">): void {
    if (!check.Namespace) return;
    const id = localCheckId(check);
    const isNew = this.#state.check(id) === undefined;
    this.#written.push({ rows: this.#state.checks, id, isNew, removal: "removeCheck" });
  }

  /** Runs after the sync. If the namespace was full, removes the new rows and rejects with `RpcError`. */
  async confirm(remover: Remover): Promise<void> {
    const refusal = this.#written.map(({ rows, id }) => rows.get(id)?.syncError ?? "").find(isNamespaceFull);
    if (refusal === undefined) return;
    await Promise.all(
      this.#written.filter(({ isNew }) => isNew).map(({ id, removal }) => remover[removal](id)),
    );
    throw new RpcError(refusal);
  }
}
