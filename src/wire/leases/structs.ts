/** Leases: registrations without an agent, which expire unless renewed. A Proconsul extension. */
import { ServiceDefinition } from "../definitions/service.ts";
import { ServiceUpdate } from "../definitions/service-update.ts";
import type { Infer } from "../schema/codec.ts";
import { list, map } from "../schema/collections.ts";
import { bareName, durationText, str, uint } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { queryMeta, queryOptions } from "../structs/common.ts";

const healthMembers = { Status: str, Output: str } as const;

/** The health that a service reports with a renewal. */
export const LeaseHealth = struct("LeaseHealth", healthMembers);
export type LeaseHealth = Infer<typeof LeaseHealth>;

export const LeaseRegistration = struct(
  "LeaseRegistration",
  {
    Node: str,
    Address: str,
    NodeMeta: map(str),
    Service: ServiceDefinition,
    TTL: durationText,
    DeregisterAfter: durationText,
    ...healthMembers,
  },
  { snakeCase: true },
);
export type LeaseRegistration = Infer<typeof LeaseRegistration>;

/** `ID` is the node name, a slash and the service ID. */
const leaseMembers = {
  ID: str,
  Node: str,
  ServiceID: str,
  TTL: durationText,
  DeregisterAfter: durationText,
} as const;

export const Lease = struct("Lease", leaseMembers);
export type Lease = Infer<typeof Lease>;

export const LeaseRegisterRequest = struct("LeaseRegisterRequest", {
  Datacenter: str,
  Registration: LeaseRegistration,
  Token: str,
});

/** Argument of renewals and revocations. */
export const LeaseRequest = struct("LeaseRequest", {
  Datacenter: str,
  ID: str,
  ...healthMembers,
  Token: str,
});
export type LeaseRequest = Infer<typeof LeaseRequest>;

export const LeaseUpdateRequest = struct("LeaseUpdateRequest", {
  Datacenter: str,
  ID: str,
  Update: ServiceUpdate,
  Token: str,
});

export const LeaseState = struct("LeaseState", {
  ...leaseMembers,
  ServiceName: bareName,
  Status: str,
  LastRenewal: field(instantMs, { omitEmptyJson: true }),
});

export const LeaseListRequest = struct("LeaseListRequest", { Datacenter: str, Search: str, ...queryOptions });

/** `Total` also counts the matches beyond the limit. */
export const LeaseList = struct("LeaseList", { Leases: list(LeaseState), Total: uint, ...queryMeta });
