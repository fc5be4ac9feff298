/** Flags of all `sites` commands. */
import { millisecondNs } from "../../../lib/duration.ts";
import { durationFlag, listFlag, stringFlag, type FlagValues } from "../../../lib/go/flag-table.ts";
import { CommandFailure } from "../../command.ts";

export const sitesFlags = {
  sites: stringFlag("File that lists the sites, in HCL or JSON. Defaults to PROCONSUL_SITES.", {
    valueName: "file",
  }),
  site: { ...listFlag("Use only this site. May be repeated, or a list with commas."), valueName: "name" },
  label: {
    ...listFlag(
      "Use only sites with this label. May be repeated: a site must match each key, with any of its values.",
    ),
    valueName: "key=value",
  },
  timeout: durationFlag(
    "Time after which a site counts as not answering, apart from name lookups.",
    5_000_000_000n,
  ),
};

export type SitesFlagValues = FlagValues<typeof sitesFlags>;

/** Throws `CommandFailure` unless `-timeout` is positive. */
export function timeoutMsOf({ timeout }: Pick<SitesFlagValues, "timeout">): number {
  if (timeout <= 0n) throw new CommandFailure("Invalid -timeout: it must be positive");
  return Math.ceil(Number(timeout) / millisecondNs);
}

/** Returns a wait that leaves time for the program's start and its output, so that it ends within `-timeout`. */
export function waitWithinMs(timeoutMs: number): number {
  return timeoutMs - Math.min(timeoutMs / 10, 500);
}
