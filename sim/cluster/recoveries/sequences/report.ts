/** Renders the verdicts of sequences. */
import type { SequenceVerdict } from "./run.ts";

export function renderVerdict(verdict: SequenceVerdict): string {
  const { title, hasContradiction, silentMs, falseHealthMs, falseAcknowledgers, supersededCount } = verdict;
  const facts = [
    hasContradiction ? `contradicting peers, silent for ${silentMs / 1_000} s` : "no contradicting peers",
    falseHealthMs > 0 && `healthy with other data for ${falseHealthMs / 1_000} s`,
    falseAcknowledgers.length > 0 && `false acknowledgements by ${falseAcknowledgers.join(", ")}`,
    supersededCount > 0 && `${supersededCount} writes of another history`,
    renderFailover(verdict),
  ];
  return `${title}: ${facts.filter((fact) => fact !== false).join("; ")}`;
}

function renderFailover({ failover }: SequenceVerdict): string {
  if (failover === undefined) return "no leader to crash";
  if (!failover.isServed) return "no quorum without the leader";

  const { keptCount, lost } = failover;
  const range = lost.length === 0 ? "" : `, but not ${lost.length} from ${lost[0]} to ${lost.at(-1)}`;
  return `${keptCount} writes survive the leader${range}`;
}

/** Counts the sequences with each outcome. */
export function renderTotals(verdicts: readonly SequenceVerdict[]): readonly string[] {
  const outcomes: Record<string, (verdict: SequenceVerdict) => boolean> = {
    "contradicting peers": ({ hasContradiction }) => hasContradiction,
    "healthy with other data, at any time": ({ falseHealthMs }) => falseHealthMs > 0,
    "false acknowledgements": ({ falseAcknowledgers }) => falseAcknowledgers.length > 0,
    "no leader to crash": ({ failover }) => failover === undefined,
    "no quorum without the leader": ({ failover }) => failover?.isServed === false,
    "writes lost with the leader": ({ failover }) => (failover?.lost.length ?? 0) > 0,
  };
  return Object.entries(outcomes).map(([name, test]) => `  ${name}: ${verdicts.filter(test).length}`);
}
