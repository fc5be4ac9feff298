/** Output of `migrate check`. */
import type { Assessment } from "../../../client/migrate/assessment.ts";
import type { Finding, MigrationFacts } from "../../../client/migrate/finding.ts";

/** The JSON output. */
interface Report extends Assessment {
  readonly Datacenter: string;
  /** Raft index of the snapshot. */
  readonly Index: number;
  /** Number of agents by datacenter, program and role. */
  readonly Agents: Readonly<Record<string, number>>;
  /** Number of restored items by kind. */
  readonly Counts: Readonly<Record<string, number>>;
}

export function reportOf(facts: MigrationFacts, assessment: Assessment, index: number): Report {
  const agents = new Map<string, number>();
  for (const { datacenter, isProconsul, version, isServer } of [...facts.lan, ...facts.remote]) {
    const program = isProconsul ? "Proconsul" : `Consul ${version || "?"}`;
    const group = `${program} ${isServer ? "servers" : "clients"} in ${datacenter}`;
    agents.set(group, (agents.get(group) ?? 0) + 1);
  }
  return {
    Datacenter: facts.agent.datacenter,
    Index: index,
    Agents: Object.fromEntries(agents),
    Counts: facts.replay.counts,
    ...assessment,
  };
}

const itemsShownMax = 10;

const verdicts = {
  passing: "Nothing blocks the switch.",
  warning: "Nothing blocks the switch. Read the warnings first.",
  critical: "Do not switch yet.",
} as const;

function findingLines({ Severity, Fact, Remedy, Items }: Finding): readonly string[] {
  const more = Items.length - itemsShownMax;
  return [
    `  [${Severity}] ${Fact}`,
    ...Items.slice(0, itemsShownMax).map((item) => `      - ${item.trim().replaceAll(/\s*\n\s*/gu, " ")}`),
    ...(more > 0 ? [`      ${more} more; -format=json lists all`] : []),
    ...(Remedy === "" ? [] : [`    ${Remedy}`]),
  ];
}

function section(title: string, lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : ["", title, ...lines];
}

function numbered(steps: readonly string[]): readonly string[] {
  return steps.flatMap((step, at) =>
    step
      .split(/(?<=\.) (?=[A-Z])/u)
      .map((sentence, row) => `  ${row === 0 ? `${at + 1}.` : "  "} ${sentence}`),
  );
}

export function reportLines({
  Datacenter,
  Index,
  Agents,
  Counts,
  Findings,
  Steps,
  Status,
}: Report): readonly string[] {
  const total = Object.values(Counts).reduce((sum, count) => sum + count, 0);
  const blocks = ({ Severity }: Finding): boolean => Severity === "critical";
  return [
    `Checked ${Datacenter} at index ${Index}, with ${total} restored records.`,
    ...Object.entries(Agents).map(([group, count]) => `  ${group}: ${count}`),
    ...section("What blocks the switch", Findings.filter(blocks).flatMap(findingLines)),
    ...section("What will change", Findings.filter((one) => !blocks(one)).flatMap(findingLines)),
    ...section("Steps of a rolling migration", numbered(Steps.Rolling)),
    ...section("Or, with downtime, by snapshot", numbered(Steps.Snapshot)),
    "",
    verdicts[Status],
  ];
}
