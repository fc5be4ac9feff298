/** Virtual IPs of mesh services, as stored in snapshots. Source: Consul's state/catalog_schema.go. */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bareName, bool, bytes, str } from "../schema/scalars.ts";
import { field, struct } from "../schema/struct.ts";
import { queryOptions, raftIndex, ServiceName } from "./common.ts";
import { PeeredServiceName } from "./service-config.ts";

/** Snapshot record 32 and body of log command 43. `IP` is an offset from the start of the range. */
export const ServiceVirtualIp = struct("ServiceVirtualIP", {
  Service: struct("PeeredServiceName", {
    Peer: str,
    ServiceName,
    /** Location of the name before Consul 1.13. */
    Name: field(str, { omitEmptyWire: true }),
  }),
  IP: bytes,
  ManualIPs: list(str),
  ...raftIndex,
});
export type ServiceVirtualIp = Infer<typeof ServiceVirtualIp>;

/** Snapshot record 33: a freed IP or, with `IsCounter`, the highest one allocated. */
export const FreeVirtualIp = struct("FreeVirtualIP", { IP: bytes, IsCounter: bool });
export type FreeVirtualIp = Infer<typeof FreeVirtualIp>;

const manualVirtualIps = { Service: bareName, ManualVIPs: list(str) } as const;

/** Assigns manual virtual IPs to a service, taking them from any other service. */
export const ManualVirtualIps = struct("ManualVirtualIps", manualVirtualIps);

export const ManualVirtualIpsRequest = struct("AssignServiceManualVIPsRequest", {
  ...manualVirtualIps,
  Datacenter: str,
  ...queryOptions,
});
export type ManualVirtualIpsRequest = Infer<typeof ManualVirtualIpsRequest>;

export const ManualVirtualIpsResponse = struct("AssignServiceManualVIPsResponse", {
  /** False, with no effect, if the service has neither instances nor config entries. */
  Found: bool,
  UnassignedFrom: list(PeeredServiceName),
});
