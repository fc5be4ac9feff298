/** Helpers shared by the intention commands. */
import type { IntentionRef, ShownIntention } from "../../../client/mesh/intentions.ts";
import { clientFlags, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure } from "../../command.ts";

export const common = { ...clientFlags, ...serverFlags, ...tenancyFlags };

/** Parses either source and destination, or an ID. */
export function parseIntentionArgs([first, destination, ...others]: readonly string[]): IntentionRef {
  if (first === undefined || others.length > 0) {
    throw new CommandFailure("command requires exactly 1 or 2 arguments");
  }
  return destination === undefined ? first : { source: first, destination };
}

/** Renders one line: `web => db (allow)`. */
export function describe({
  source,
  destination,
  action,
  permissions: { length },
}: Pick<ShownIntention, "source" | "destination" | "action" | "permissions">): string {
  const summary = length === 0 ? action : length === 1 ? "1 permission" : `${length} permissions`;
  return `${source} => ${destination} (${summary})`;
}
