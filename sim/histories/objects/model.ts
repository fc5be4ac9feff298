/**
 * Judges the history of one object. Each operation is a table of the transitions that its result allows, so that one
 * model serves every kind of object.
 */
import { checkLinearizable, type Call, type Model } from "../checker.ts";

/** Maps each state in which the operation is possible to the state after it. */
export type Transitions = Readonly<Record<string, string>>;

export interface Step {
  readonly text: string;
  readonly transitions: Transitions;
  /** The transitions if a known anomaly is tolerated. */
  readonly excused?: { readonly anomaly: string; readonly transitions: Transitions };
  /** The write may take effect at any later time, or never. */
  readonly isUnknown?: boolean;
}

export interface Operation extends Step {
  readonly agent: number;
  readonly startUs: number;
  readonly endUs: number;
}

export interface ObjectHistory {
  readonly kind: string;
  readonly name: string;
  readonly openedUs: number;
  readonly initial: string;
  readonly operations: Operation[];
}

export interface Anomaly {
  /** The known anomaly that explains the history, `stale answer` if none does, or `undecided`. */
  readonly name: string;
  readonly history: ObjectHistory;
  readonly excerpt: string;
}

export function tableOf(states: readonly string[], next: (state: string) => string | undefined): Transitions {
  const table: Record<string, string> = {};
  for (const from of states) {
    const to = next(from);
    if (to !== undefined) table[from] = to;
  }
  return table;
}

export function findAnomaly(history: ObjectHistory): Anomaly | undefined {
  const strict = search(history, ({ transitions }) => transitions);
  if (strict.kind === "linearizable") return undefined;
  if (strict.kind === "undecided") return { name: "undecided", history, excerpt: "" };

  const lenient = search(history, (one) => one.excused?.transitions ?? one.transitions);
  const excuse = history.operations.find((one) => one.excused !== undefined)?.excused?.anomaly;
  const { stuck } = lenient.kind === "impossible" ? lenient : strict;
  const name = lenient.kind === "impossible" ? "stale answer" : (excuse ?? "undecided");
  return { name, history, excerpt: excerptOf(history, stuck) };
}

function search(history: ObjectHistory, tableFor: (step: Step) => Transitions) {
  const model: Model<Operation> = {
    initial: history.initial,
    step: (state, op) => tableFor(op)[state],
    equivalenceLabel: (op) => JSON.stringify(tableFor(op)),
  };
  const calls = history.operations.map((op) => ({
    op,
    start: op.startUs,
    end: op.isUnknown === true ? undefined : op.endUs,
  }));
  return checkLinearizable(model, calls);
}

function excerptOf({ operations }: ObjectHistory, stuck: readonly Call<Operation>[]): string {
  const endUs = Math.min(...stuck.map(({ op }) => op.endUs));
  return operations
    .toSorted((a, b) => a.startUs - b.startUs)
    .filter(({ startUs }) => startUs <= endUs)
    .slice(-10)
    .map((one) => {
      const mark = stuck.some(({ op }) => op === one) ? "  <- impossible" : "";
      const [from, to] = [one.startUs, one.endUs].map((us) => (us / 1000).toFixed(1));
      return `    ${from}-${to} ms, agent ${one.agent}: ${one.text}${mark}`;
    })
    .join("\n");
}
