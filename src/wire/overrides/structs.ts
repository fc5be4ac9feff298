/** Structs of drains and weight overrides, a Proconsul extension. */
import { Weights } from "../definitions/service.ts";
import { ChangeStamp } from "../kv/structs.ts";
import type { Codec, Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { namespacedStruct } from "../schema/namespaced.ts";
import { bool, durationNs, int, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions, raftIndex } from "../structs/common.ts";

const emptyJson = { omitEmptyJson: true } as const;

/** A whole node has neither `ServiceID` nor `ServiceName`. */
const target = { Node: str, ServiceID: str, ServiceName: str } as const;

const OverrideTarget = struct("OverrideTarget", target);
export type OverrideTarget = Infer<typeof OverrideTarget>;

const setting = {
  /** The weight; 0 in a drain. */
  Value: field(uint, emptyJson),
  Reason: str,
  Time: instantMs,
  ExpiresAt: field(instantMs, emptyJson),
  AccessorID: str,
} as const;

const StoredSetting = struct("StoredOverrideSetting", setting);
export type StoredSetting = Infer<typeof StoredSetting>;

/** The drain or the weight that applies to an instance, which may inherit it. */
export const EffectiveOverride = struct("EffectiveOverride", { ...setting, Author: str, SetOn: str });

/** A drain or a weight as it is read. */
export const OverrideSetting = struct("OverrideSetting", { ...setting, Author: str });
export type OverrideSetting = Infer<typeof OverrideSetting>;

const status = {
  /** The registered weights, while the catalog has those of an override. */
  OwnerWeights: ptr(Weights),
  /** The instance or node is not in the catalog. */
  IsAbsent: bool,
  /** End of an absent record; 0 until a command with a time has set it. */
  RetainedUntil: field(instantMs, emptyJson),
  ...raftIndex,
} as const;

/** Snapshot record 51. An instance that only inherits a weight has one with nothing but `OwnerWeights`. */
export const StoredOverride = struct("StoredOverride", {
  ...target,
  Drain: ptr(StoredSetting),
  Weight: ptr(StoredSetting),
  ...status,
});
export type StoredOverride = Infer<typeof StoredOverride>;

export const Override = namespacedStruct("Override", {
  ...target,
  Drain: ptr(OverrideSetting),
  Weight: ptr(OverrideSetting),
  ...status,
});
export type Override = Infer<typeof Override>;

/** Also the operations of the activity timeline. */
const overrideOps = ["drain", "undrain", "weight", "unweight"] as const;
export type OverrideOp = (typeof overrideOps)[number];

export function isOverrideOp(op: string): op is OverrideOp {
  return (overrideOps as readonly string[]).includes(op);
}

const change = { Weight: int, Reason: str, Duration: durationNs, Force: bool } as const;

/** Body of log command 51. `expire` ends what is due at the time of its stamp. */
export const OverrideCommand = struct("OverrideCommand", {
  Op: str as Codec<OverrideOp | "expire">,
  Targets: list(OverrideTarget),
  ...change,
  Stamp: ChangeStamp,
});
export type OverrideCommand = Infer<typeof OverrideCommand>;

/** Argument of Override.Apply, and of Override.ApplyNode, whose only selector is `Node`. */
export const OverrideRequest = struct("OverrideRequest", {
  Datacenter: str,
  Op: str as Codec<OverrideOp>,
  ...target,
  Filter: str,
  ...change,
  Token: str,
});
export type OverrideRequest = Infer<typeof OverrideRequest>;

export const ChangedOverrides = struct("ChangedOverrides", { Overrides: list(Override) });
export type ChangedOverrides = Infer<typeof ChangedOverrides>;

export const OverrideListRequest = struct("OverrideListRequest", {
  Datacenter: str,
  ...target,
  ...queryOptions,
});
export type OverrideListRequest = Infer<typeof OverrideListRequest>;

export const IndexedOverrides = struct("IndexedOverrides", { Overrides: list(Override), ...queryMeta });
export type IndexedOverrides = Infer<typeof IndexedOverrides>;
