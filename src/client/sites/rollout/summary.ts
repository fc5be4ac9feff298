/** The roll-outs that `sites status` and the page of `sites ui` show. */
import { shellWord } from "../../../lib/text/shell-word.ts";
import type { Fact } from "../status.ts";
import { mergeRollouts, type ListedRollout, type RolloutReading, type SiteRollout } from "./list.ts";

export interface OpenRollout extends ListedRollout {
  /** `abandon` removes the records and keeps the keys. */
  readonly Remedy: "revert" | "abandon";
  /** Shell command that ends it. */
  readonly Command: string;
}

export interface RolloutSummary {
  /** Roll-outs with a record at any site, newest first. They may still be running. */
  readonly unfinished: readonly OpenRollout[];
  /** The latest finished roll-outs. */
  readonly recent: readonly ListedRollout[];
  /** Sites that may have further ones, by reason. */
  readonly unknown: readonly { readonly sites: readonly string[]; readonly reason: string }[];
}

const recentMax = 5;

/** `sitesFile` is the value of `-sites`; "" if the environment names the file. */
export function summarizeRollouts(
  bySite: ReadonlyMap<string, Fact<RolloutReading>>,
  sitesFile: string,
): RolloutSummary {
  const known = new Map<string, readonly SiteRollout[]>();
  const unknown = new Map<string, string[]>();
  for (const [site, fact] of bySite) {
    if (fact.kind === "known") known.set(site, fact.value.rollouts);
    if (fact.kind === "unknown") unknown.getOrInsertComputed(fact.reason, () => []).push(site);
    else if (fact.kind === "known" && fact.value.isFiltered) {
      unknown.getOrInsertComputed("ACLs may hide roll-outs from the token", () => []).push(site);
    }
  }
  const all = mergeRollouts(known);
  return {
    unfinished: all.filter((one) => one.Unfinished.length > 0).map((one) => withRemedy(one, sitesFile)),
    recent: all.filter((one) => one.Unfinished.length === 0).slice(0, recentMax),
    unknown: Array.from(unknown, ([reason, sites]) => ({ sites, reason })),
  };
}

function withRemedy(rollout: ListedRollout, sitesFile: string): OpenRollout {
  const { Outcome, Stage, Prefix, Unfinished } = rollout;
  const isReverted = Outcome === "reverted" || Stage === "reverted";
  const isUndecided = Outcome === "unfinished" && Stage !== "done" && Stage !== "";
  const Remedy =
    (isReverted && (Outcome === "unfinished" || Stage !== "claimed")) || isUndecided ? "revert" : "abandon";
  const words = [
    ...(sitesFile === "" ? [] : [`-sites=${sitesFile}`]),
    // The other sites may be in a later roll-out to this prefix.
    ...(Remedy === "abandon" && (Outcome !== "unfinished" || Stage === "")
      ? [`-site=${Unfinished.join(",")}`]
      : []),
    `-${Remedy}`,
    ...(Prefix.startsWith("-") ? ["--"] : []),
    Prefix,
  ];
  return { ...rollout, Remedy, Command: `proconsul sites rollout ${words.map(shellWord).join(" ")}` };
}
