/** Public types of drains and weight overrides. */
import type { CallOptions } from "../options.ts";
import type { Override } from "../routes.schema.ts";

/**
 * Selects one instance, instances of a service, or a whole node. An `Instance` is a valid target. `filter` has the
 * fields `Node`, `Service` and `Checks`.
 */
export type OverrideTarget =
  | { readonly node: string; readonly id: string }
  | { readonly service: string; readonly node?: string; readonly id?: string; readonly filter?: string }
  | { readonly node: string; readonly all: true };

/** Narrows `Overrides.list`. */
export interface OverrideSelector {
  /** Name of a node. */
  readonly node?: string | undefined;
  /** ID of an instance. */
  readonly id?: string | undefined;
  /** Name of a service. */
  readonly service?: string | undefined;
  /** Filter expression over the fields of `Override`. */
  readonly filter?: string | undefined;
}

/** Options for `Overrides.setWeight`. */
export interface OverrideOptions extends CallOptions {
  /** Shown to everybody who may read the instance. */
  readonly reason?: string | undefined;
  /** Ends the override after this time, by the cluster's clock. Defaults to no end. */
  readonly durationMs?: number | undefined;
}

/** Options for `Overrides.drain`. */
export interface DrainOptions extends OverrideOptions {
  /** Also drains the last passing instance of a service. */
  readonly force?: boolean | undefined;
}

/**
 * Drains and reweights instances through any agent. A change needs `service:write`, or `node:write` for a whole node.
 * It returns the changed records, and outlasts the client.
 */
export interface Overrides {
  /** Lists the overrides of the selected instances, after those of their nodes. */
  list(selector?: OverrideSelector, options?: CallOptions): Promise<Override[]>;
  /**
   * Takes instances and their sidecars out of traffic. Rejects with `NOT_FOUND` if none matches, and with `status` 409
   * if a service would lose its last passing instance.
   */
  drain(target: OverrideTarget, options?: DrainOptions): Promise<Override[]>;
  /** Ends drains. Returns `[]` if the target has none of its own. */
  undrain(target: OverrideTarget, options?: CallOptions): Promise<Override[]>;
  /** Overrides the passing weight, from 1 to 65535. It also caps the warning weight. */
  setWeight(target: OverrideTarget, weight: number, options?: OverrideOptions): Promise<Override[]>;
  /** Restores the registered weights. Returns `[]` if the target has no weight override of its own. */
  resetWeight(target: OverrideTarget, options?: CallOptions): Promise<Override[]>;
}
