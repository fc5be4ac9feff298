/** Status that the leader records on API gateways and routes. Source: Consul's config_entry_status.go. */
import type { Infer } from "../../schema/codec.ts";
import { list, ptr } from "../../schema/collections.ts";
import { str } from "../../schema/scalars.ts";
import { struct } from "../../schema/struct.ts";
import { exactTime } from "../../schema/time.ts";
import { tenancy } from "../tenancy.ts";

/** Reference to an entry or to a section of it, such as a gateway listener. */
export const ResourceReference = struct("ResourceReference", {
  Kind: str,
  Name: str,
  SectionName: str,
  ...tenancy,
});
export type ResourceReference = Infer<typeof ResourceReference>;

const Condition = struct("Condition", {
  /** Conditions of the same type refer to different resources. */
  Type: str,
  /** `True` or `False`. */
  Status: str,
  Reason: str,
  Message: str,
  Resource: ptr(ResourceReference),
  LastTransitionTime: ptr(exactTime),
});
export type Condition = Infer<typeof Condition>;

export const Status = struct("Status", { Conditions: list(Condition) });
