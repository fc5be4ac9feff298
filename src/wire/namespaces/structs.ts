/** Namespaces and their quotas. Source: Consul's api/namespace.go; quotas are a Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list, map, ptr } from "../schema/collections.ts";
import { str, uint, bool } from "../schema/scalars.ts";
import { struct, field, type StructCodec } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { AclLink, AclPolicy } from "../structs/acl.ts";
import { stampMember, type Stamped } from "../structs/activity/records.ts";
import { raftIndex, queryOptions, queryMeta } from "../structs/common.ts";

const optional = { omitEmptyJson: true, omitEmptyWire: true } as const;

/** Policies and roles of the default namespace that apply to all tokens of a namespace. */
const NamespaceAcls = struct(
  "NamespaceACLConfig",
  { PolicyDefaults: list(AclLink), RoleDefaults: list(AclLink) },
  { snakeCase: true },
);

/** `Bytes` counts the names and values of keys. */
const amounts = { Keys: uint, Bytes: uint, Instances: uint, Checks: uint, Sessions: uint } as const;

/** `Objects` is absent for a token that may not count ACL objects. */
export const NamespaceUsage = struct("NamespaceUsage", { ...amounts, Objects: field(ptr(uint), optional) });
export type NamespaceUsage = Infer<typeof NamespaceUsage>;

/** 0 is unlimited. */
export const NamespaceQuota = struct(
  "NamespaceQuota",
  { ...amounts, Objects: uint, RequestsPerSecond: uint },
  { snakeCase: true },
);
export type NamespaceQuota = Infer<typeof NamespaceQuota>;

export const Namespace = struct("Namespace", {
  Name: str,
  Description: field(str, optional),
  ACLs: field(ptr(NamespaceAcls), optional),
  Meta: field(map(str), optional),
  /** A write without it keeps the stored one, since Consul's clients do not know the field. */
  Quota: field(ptr(NamespaceQuota), optional),
  /** Only in replies, on request. */
  Usage: field(ptr(NamespaceUsage), optional),
  /** Only in a secondary datacenter: the `CreateIndex` of the primary's namespace that this one is a replica of. */
  SourceIndex: field(uint, { json: null, omitEmptyWire: true }),
  DeletedAt: field(instantMs, optional),
  ...raftIndex,
});
export type Namespace = Infer<typeof Namespace>;

/** Body of log command 57. Op: `upsert`; `mark`, which sets `DeletedAt`; `remove`, which follows it. */
export const NamespaceCommand = struct("NamespaceCommand", {
  Op: str,
  Namespace,
  /** Stored in a namespace that the command creates. */
  Policy: field(ptr(AclPolicy), optional),
  ...stampMember,
}) as StructCodec<NamespaceCommand>;
export type NamespaceCommand = Stamped<{
  readonly Op: string;
  readonly Namespace: Namespace;
  readonly Policy: AclPolicy | null;
}>;

export const NamespaceWriteRequest = struct("NamespaceWriteRequest", {
  Datacenter: str,
  Namespace,
  Token: str,
});
export type NamespaceWriteRequest = Infer<typeof NamespaceWriteRequest>;

export const NamespaceDeleteRequest = struct("NamespaceDeleteRequest", {
  Datacenter: str,
  Name: str,
  Token: str,
});

/** An empty `Name` lists all. */
export const NamespaceQuery = struct("NamespaceQuery", {
  Datacenter: str,
  Name: str,
  WithUsage: bool,
  WithDeleted: bool,
  ...queryOptions,
});
export type NamespaceQuery = Infer<typeof NamespaceQuery>;

export const IndexedNamespaces = struct("IndexedNamespaces", {
  Namespaces: list(Namespace),
  /** ACLs hid none. */
  IsComplete: bool,
  /** The names and creation indexes of the latest deletions, with `WithDeleted`. */
  Deleted: list(Namespace),
  ...queryMeta,
});

export const NamespacedService = struct("NamespacedService", { Namespace: str, Name: str, Tags: list(str) });

export const IndexedNamespacedServices = struct("IndexedNamespacedServices", {
  Services: list(NamespacedService),
  ...queryMeta,
});

/** Asks whether a namespace would take these further rows. */
export const AdmissionRequest = struct("NamespaceAdmissionRequest", {
  Datacenter: str,
  Instances: uint,
  Checks: uint,
  ...queryOptions,
});
