/** Raft command 43, which assigns manual virtual IPs. */
import { setManualIps } from "../../state/mesh/virtual-ips.ts";
import { ServiceVirtualIp } from "../../wire/structs/virtual-ip.ts";
import { commandType } from "../command.ts";

export const manualVirtualIps = {
  type: commandType.manualVirtualIps,
  codec: ServiceVirtualIp,
  apply: setManualIps,
} as const;
