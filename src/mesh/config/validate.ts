/** The checks of one config entry that servers add to those of Consul, for a client that predicts them. */
import type { ConfigEntry } from "../../wire/structs/config/entry.ts";
import { ineffectiveExportProblem } from "../../wire/structs/config/rules/gateway-rules.ts";
import { envoyProblem } from "../envoy-rules/entry.ts";
import { costProblem } from "./cost.ts";
import { growthProblem, sizesOf } from "./sizes.ts";

/** Precedes validation, whose cost it limits. */
export function excessProblem(entry: ConfigEntry, stored: ConfigEntry | undefined): string | undefined {
  return growthProblem(sizesOf(entry), stored && sizesOf(stored)) ?? costProblem(entry, stored);
}

/** Takes a valid entry. */
export function unusableProblem(entry: ConfigEntry): string | undefined {
  return (
    (entry.Kind === "exported-services" ? ineffectiveExportProblem(entry) : undefined) ?? envoyProblem(entry)
  );
}
