/** Skips bootstrap config entries whose kinds exist only in Consul Enterprise. Source: Consul's Go client. */
import { plainName } from "../../wire/schema/loose-json.ts";
import { ignoredWarning, type IgnoredEffect } from "./ignored-keys.ts";
import type { SettingTree } from "../settings.ts";

const rateLimitRisk = "these rate limits are not enforced";

const newerKinds: ReadonlyMap<unknown, IgnoredEffect> = new Map([
  [
    "rate-limit",
    { description: "Limits the RPC rate of the cluster (Enterprise only).", risk: rateLimitRisk },
  ],
  [
    "control-plane-request-limit",
    { description: "Limits the RPC rate of each client address (Enterprise only).", risk: rateLimitRisk },
  ],
  ["product-usage", { description: "Configures usage reporting (Enterprise only)." }],
  ["inference-gateway", { description: "Routes requests to AI models (Enterprise only)." }],
]);

/** Returns the warning for an entry that is skipped, or `undefined` for any other. */
export function skippedEntryWarning(entry: SettingTree): string | undefined {
  const kind = Object.entries(entry).find(([key]) => plainName(key) === "kind")?.[1];
  const effect = newerKinds.get(kind);
  return typeof kind === "string" && effect !== undefined ? ignoredWarning(kind, effect) : undefined;
}
