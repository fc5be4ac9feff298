/** Drains and weights. Each has the last acknowledged value, or that of a call with an unknown outcome. */
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "./context.ts";
import { serviceName, type Owner } from "./owners.ts";

/** A row of `/v1/overrides`. */
export interface ListedOverride {
  readonly ServiceID: string;
  readonly Drain?: { readonly Reason: string } | null;
  readonly Weight?: { readonly Value: number } | null;
}

/** Sets and ends one override of one instance, one call at a time. A drain's value is its reason. */
export class Operator {
  readonly #context: Context;
  readonly #owner: Owner;
  readonly #kind: "drain" | "weight";
  readonly #uncertain = new Set<number | undefined>();
  #acknowledged: number | undefined;
  #lastValue = 0;

  constructor(context: Context, owner: Owner, kind: "drain" | "weight") {
    this.#context = context;
    this.#owner = owner;
    this.#kind = kind;
  }

  /** Returns the status. Throws `Violation` on a refusal, unless the instance to override is missing. */
  async change(host: SimHost, method: "PUT" | "DELETE"): Promise<number> {
    const kind = this.#kind;
    const value = method === "PUT" ? (this.#lastValue += 1) : undefined;
    const target = `node=${this.#owner.host.name}&service-id=${this.#owner.id}&service=${serviceName}`;
    const terms = value === undefined ? "" : `&${kind === "drain" ? "force&reason" : "weight"}=${value}`;
    const line = `${method} /v1/override/${kind}?${target}${terms}`;
    const { status, text, isUnsent = false } = await this.#context.send(host, line);
    if (status === 200) {
      this.#acknowledged = value;
      this.#context.count("overrides");
    } else if (status === 0 || status >= 500) {
      if (!isUnsent) this.#uncertain.add(value);
    } else if (status !== 404 || method !== "PUT")
      throw new Violation(`overrides: ${line} at ${host.name} is refused with ${status}: ${text}`);
    return status;
  }

  /** Makes a change that must succeed and hold. The cluster must have converged. */
  async conclude(host: SimHost): Promise<void> {
    const isSet = this.#owner.registration !== undefined && this.#context.cluster.rng.chance(1, 2);
    const status = await this.change(host, isSet ? "PUT" : "DELETE");
    if (status !== 200)
      throw new Violation(`overrides: without faults, a change of ${this.#owner.id} ends with ${status}`);
    this.#uncertain.clear();
  }

  /** Throws `Violation` if no call explains the listed value. */
  judge(listed: readonly ListedOverride[]): void {
    const row = listed.find(({ ServiceID }) => ServiceID === this.#owner.id);
    const shown = this.#kind === "drain" ? row?.Drain?.Reason : row?.Weight?.Value;
    const value = shown === undefined ? undefined : Number(shown);
    if (value === this.#acknowledged || this.#uncertain.has(value)) return;
    throw new Violation(
      `overrides: the ${this.#kind} of ${this.#owner.id} is ${value ?? "ended"}, but was acknowledged as ${this.#acknowledged ?? "ended"}`,
    );
  }
}
