/** Finds the numbers of a config entry that servers truncate, as Consul's do. */
import type { JsonRecord } from "../../../client/json/shape.ts";

/** Integer and duration fields of all kinds. The schemas are too large to load, so a test compares this with them. */
export const integerFields: readonly string[] = [
  "BaseEjectionTime",
  "BaseInterval",
  "CacheDuration",
  "ChoiceCount",
  "ClockSkewSeconds",
  "ConnectTimeout",
  "ConnectTimeoutMs",
  "Consecutive5xx",
  "ConsecutiveGatewayFailure",
  "CreateIndex",
  "EnforcingConsecutive5xx",
  "EnforcingConsecutiveGatewayFailure",
  "Hash",
  "IdleTimeout",
  "Interval",
  "ListenerPort",
  "LocalConnectTimeoutMs",
  "LocalPathPort",
  "LocalRequestTimeoutMs",
  "MaxConcurrentRequests",
  "MaxConnections",
  "MaxEjectionPercent",
  "MaxFailures",
  "MaxInboundConnections",
  "MaxInterval",
  "MaxPendingRequests",
  "MaxRequestHeadersKB",
  "MaximumRingSize",
  "MinimumRingSize",
  "ModifyIndex",
  "NumRetries",
  "OutboundListenerPort",
  "Port",
  "Precedence",
  "RequestTimeout",
  "RequestTimeoutMs",
  "RequestsMaxBurst",
  "RequestsPerSecond",
  "RetryOnStatusCodes",
  "Size",
  "TTL",
  "Weight",
];

/** Fields whose keys the user chooses. */
const freeForm = new Set(["add", "arguments", "config", "extproc", "meta", "set"]);

const plainName = (name: string): string => name.replaceAll("_", "").toLowerCase();

/** Returns the integer fields that hold a fraction. */
export function truncatedFields(entry: JsonRecord): readonly string[] {
  const find = (value: unknown, name: string): readonly string[] => {
    // The weights of a splitter are percentages.
    if (freeForm.has(name) || name === "splits") return [];
    if (Array.isArray(value)) return value.flatMap((item) => find(item, name));
    if (typeof value === "number" && !Number.isInteger(value)) {
      return integerFields.filter((field) => plainName(field) === name);
    }
    const members = typeof value === "object" && value !== null ? Object.entries(value) : [];
    return members.flatMap(([key, member]) => find(member, plainName(key)));
  };
  return [...new Set(find(entry, ""))];
}
