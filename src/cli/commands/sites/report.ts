/** Progress and failures, as all `sites` commands show them. */
import type { AskOptions, SiteFailure } from "../../../client/sites/ask-all.ts";
import type { Site } from "../../../client/sites/site.ts";
import type { CommandContext } from "../../command.ts";
import { Progress } from "../../output/progress.ts";
import { timeoutMsOf, type SitesFlagValues } from "./flags.ts";

/** Runs `work` with a progress line that counts the outcomes of `sites`. */
export async function withSiteProgress<Value>(
  { host, flags }: Pick<CommandContext, "host"> & { readonly flags: Pick<SitesFlagValues, "timeout"> },
  { doing, sites }: { readonly doing: string; readonly sites: readonly Site[] },
  work: (options: AskOptions) => Promise<Value>,
): Promise<Value> {
  const timeoutMs = timeoutMsOf(flags);
  using progress = new Progress(host);
  progress.begin(doing, "sites", sites.length);
  return await work({ clock: host.clock, timeoutMs, onOutcome: () => progress.add(1) });
}

export function countOf(count: number, noun: string): string {
  return `${count.toLocaleString("en-US")} ${noun}${count === 1 ? "" : "s"}`;
}

export function namesOf(sites: readonly Site[]): string {
  return sites.map(({ name }) => name).join(", ");
}

/** Names the failed sites on stderr, those with the same reason in one line. Returns the exit code. */
export function reportFailures(
  { err }: Pick<CommandContext, "err">,
  failures: readonly SiteFailure[],
  verb = "did not answer",
): 0 | 1 {
  if (failures.length === 0) return 0;
  err(`${countOf(failures.length, "site")} ${verb}:`);
  for (const reason of new Set(failures.map((failure) => failure.reason))) {
    const sites = failures.filter((failure) => failure.reason === reason).map(({ site }) => site);
    err(`  ${namesOf(sites)}: ${reason}`);
  }
  return 1;
}

export function failuresJson(failures: readonly SiteFailure[]): readonly object[] {
  return failures.map(({ site, reason }) => ({ Site: site.name, Address: site.address, Error: reason }));
}
