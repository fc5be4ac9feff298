/** The fields that the methods of `Overrides` accept. */
import type { Fields } from "../known-fields.ts";
import type { CallOptions } from "../options.ts";
import type { Instance } from "../service-types.ts";
import type { DrainOptions, OverrideOptions, OverrideSelector } from "./types.ts";

export const callFields: Fields<CallOptions> = {
  token: true,
  datacenter: true,
  namespace: true,
  consistency: true,
  timeoutMs: true,
  retries: true,
  idempotencyKey: true,
  signal: true,
};
export const weightFields: Fields<OverrideOptions> = { reason: true, durationMs: true, ...callFields };
export const drainFields: Fields<DrainOptions> = { force: true, ...weightFields };

const selectorFields: Fields<OverrideSelector> = { node: true, id: true, service: true, filter: true };
const instanceFields: Fields<Instance> = {
  id: true,
  node: true,
  namespace: true,
  datacenter: true,
  peer: true,
  address: true,
  port: true,
  ports: true,
  url: true,
  tags: true,
  meta: true,
  weight: true,
};

/** Accepts an `Instance`. Without its node and ID, a field such as `tags` is a mistaken filter. */
export function selectorFieldsOf({ node, id }: OverrideSelector): Fields<OverrideSelector> {
  return node && id ? { ...selectorFields, ...instanceFields } : selectorFields;
}
