import { answersOf, failuresOf, type SiteAnswer } from "../../../client/sites/ask-all.ts";
import { findService, type ServicePresence } from "../../../client/sites/find.ts";
import { CommandFailure, defineCommand, takeArgument, type CommandContext } from "../../command.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";
import { sitesFlags, waitWithinMs } from "./flags.ts";
import { loadSites } from "./load.ts";
import { countOf, failuresJson, namesOf, reportFailures, withSiteProgress } from "./report.ts";

type Answer = SiteAnswer<ServicePresence>;

export const sitesFindCommand = defineCommand({
  usage: "sites find [options] SERVICE",
  writes: "nothing",
  about: `Lists the sites that run a service, worst first, and counts its instances by health.

    $ {program} sites find -sites=sites.hcl web

The service is critical at a site if all its instances are, and warning if any does not pass. It is unknown if the token
sees no instance, but ACLs may hide some. The command ends within -timeout, plus any name lookups.`,
  exitCodes: {
    0: "all sites answered, with or without the service",
    1: "a site did not answer, or an error",
  },
  flags: { ...sitesFlags, format: formatFlag },
  run: async (context) => {
    const service = takeArgument(context.args, "one", "SERVICE");
    if (service === "") throw new CommandFailure("Missing SERVICE argument");
    const isJson = isJsonWanted(context.flags);
    const sites = await loadSites(context, "read");
    const outcomes = await withSiteProgress(context, { doing: "Asking", sites }, (options) =>
      findService(sites, service, { ...options, timeoutMs: waitWithinMs(options.timeoutMs) }),
    );
    const answers = answersOf(outcomes).toSorted(
      (a, b) => statuses.indexOf(statusOf(a)) - statuses.indexOf(statusOf(b)),
    );
    const failures = failuresOf(outcomes);
    if (isJson) {
      printJson(context, { Service: service, Sites: answers.map(jsonOf), Failed: failuresJson(failures) });
    } else printAnswers(context, answers, `${JSON.stringify(service)} runs at`);
    const warn = (flag: "isFiltered" | "isStale", text: string): void => {
      const affected = answers.filter(({ value }) => value[flag]).map(({ site }) => site);
      if (affected.length > 0) context.err(`Warning: ${text}: ${namesOf(affected)}`);
    };
    warn("isFiltered", "ACLs may hide instances from the token at");
    warn("isStale", "the counts may be outdated at sites without a leader");
    return reportFailures(context, failures);
  },
});

const statuses = ["critical", "warning", "unknown", "passing", "absent"] as const;

const totalOf = ({ value }: Answer): number => value.passing + value.warning + value.critical;

function statusOf(answer: Answer): (typeof statuses)[number] {
  const { passing, critical, isFiltered } = answer.value;
  const total = totalOf(answer);
  if (total === 0) return isFiltered ? "unknown" : "absent";
  if (critical === total) return "critical";
  return passing === total ? "passing" : "warning";
}

function printAnswers(
  { out, table }: Pick<CommandContext, "out" | "table">,
  answers: readonly Answer[],
  subject: string,
): void {
  const rows = answers
    .filter((answer) => statusOf(answer) !== "absent")
    .map((answer) => {
      const { passing, warning, critical } = answer.value;
      return [answer.site.name, statusOf(answer), ...[passing, warning, critical].map(String)];
    });
  if (rows.length > 0) {
    table([["Site", "Status", "Passing", "Warning", "Critical"], ...rows]);
    out("");
  }
  const totals = answers.map(totalOf).filter((total) => total > 0);
  const instances = totals.reduce((sum, total) => sum + total, 0);
  const sites = `${totals.length} of ${countOf(answers.length, "site")} that answered`;
  out(`${subject} ${sites}, with ${countOf(instances, "instance")}.`);
}

function jsonOf(answer: Answer): object {
  const { passing, warning, critical, isFiltered, isStale } = answer.value;
  return {
    Site: answer.site.name,
    Status: statusOf(answer),
    Passing: passing,
    Warning: warning,
    Critical: critical,
    Filtered: isFiltered,
    Stale: isStale,
  };
}
