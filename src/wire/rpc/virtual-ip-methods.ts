/** RPC for assigning virtual IPs manually. Source: Consul's internal_endpoint.go. */
import { ManualVirtualIpsRequest, ManualVirtualIpsResponse } from "../structs/virtual-ip.ts";
import { write } from "./method.ts";

export const internalManualVirtualIps = write("Internal.AssignManualServiceVIPs", {
  addsData: "always",
  request: ManualVirtualIpsRequest,
  reply: ManualVirtualIpsResponse,
  access: { requires: "mesh:write" },
  tenancy: "namespace",
  rateClass: "read",
});
