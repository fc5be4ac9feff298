/** RPC for assigning virtual IPs manually. Source: Consul's internal_endpoint.go. */
import { ManualVirtualIpsRequest, ManualVirtualIpsResponse } from "../structs/virtual-ip.ts";
import { write } from "./method.ts";
import { namedTargets } from "./writes/write-targets.ts";

export const internalManualVirtualIps = write("Internal.AssignManualServiceVIPs", {
  writes: ({ Datacenter }) => namedTargets("manual virtual IPs", Datacenter),
  addsData: "always",
  request: ManualVirtualIpsRequest,
  reply: ManualVirtualIpsResponse,
  access: { requires: "mesh:write" },
  tenancy: "namespace",
  rateClass: "read",
});
