/** RPC for assigning virtual IPs manually. Source: Consul's internal_endpoint.go. */
import { ManualVirtualIpsRequest, ManualVirtualIpsResponse } from "../structs/virtual-ip.ts";
import { limitedAs, requiring, write } from "./method.ts";

export const internalManualVirtualIps = requiring(
  "mesh:write",
  limitedAs(
    "read",
    write("Internal.AssignManualServiceVIPs", ManualVirtualIpsRequest, ManualVirtualIpsResponse),
  ),
);
