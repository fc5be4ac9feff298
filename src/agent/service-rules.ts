/** Validation and defaults for local services. */
import { parseIp } from "../lib/ip.ts";
import { checkProblem } from "../wire/definitions/check-rules.ts";
import type { CheckType } from "../wire/definitions/check.ts";
import type { NodeService } from "../wire/definitions/service.ts";

/** Returns the first problem among the checks, if any. */
export function checksProblem(checks: readonly CheckType[]): string | undefined {
  for (const check of checks) {
    const problem = checkProblem(check);
    if (problem !== undefined) return problem;
  }
  return undefined;
}

/** Adds the `lan_` and `wan_` tagged addresses of its family if the address is an IP address. */
export function withTaggedAddresses(service: NodeService): NodeService {
  if (parseIp(service.Address) === undefined) return service;
  const family = service.Address.includes(":") ? "ipv6" : "ipv4";
  const serviceAddress = { Address: service.Address, Port: service.Port };
  return {
    ...service,
    TaggedAddresses: {
      [`lan_${family}`]: serviceAddress,
      [`wan_${family}`]: serviceAddress,
      ...service.TaggedAddresses,
    },
  };
}
