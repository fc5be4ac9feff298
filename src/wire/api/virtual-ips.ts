/** Virtual IP endpoints, for transparent proxies. */
import { internalManualVirtualIps } from "../rpc/virtual-ip-methods.ts";
import { ManualVirtualIps, ManualVirtualIpsResponse } from "../structs/virtual-ip.ts";
import { keylessArea } from "./operation.ts";
import { datacenter } from "./parameters.ts";
import { parsedRpc } from "./rpc-operation.ts";

export const virtualIpApi = keylessArea(
  "Virtual IPs",
  "Each mesh service has a virtual IP. You can assign additional ones, such as addresses that clients already use.",
  {
    "/v1/internal/service-virtual-ip": {
      PUT: parsedRpc(internalManualVirtualIps, {
        summary:
          "Replaces a service's manual virtual IPs (up to 8 IPv4 addresses), unassigning them from other services.",
        query: datacenter,
        body: ManualVirtualIps,
        response: ManualVirtualIpsResponse,
        example: `curl -X PUT http://127.0.0.1:8500/v1/internal/service-virtual-ip \\
  -d '{"Service": "web", "ManualVIPs": ["10.0.0.9"]}'`,
      }),
    },
  },
);
