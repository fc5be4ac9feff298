/**
 * Parsed and merged policies, which tokens share. Each key is the whole input of its value, so nothing is invalidated.
 * The least recently used entry is evicted first.
 */
import type { SlicedWork } from "../lib/async/sliced-work.ts";
import type { Reservation } from "../lib/retention/budget.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { compilePolicies, estimateRuleBytes, type CompiledPolicies } from "./rules/authorizer.ts";
import { parseStoredRulesSliced } from "./rules/parse.ts";
import type { PolicyRules, RuleSet } from "./rules/rule-set.ts";

/** A policy before parsing. */
export interface PolicySource extends Omit<PolicyRules, "rules"> {
  readonly text: string;
  readonly hasBlocks: boolean;
}

/** Returns a policy's stored row. Its parsed rules last as long, or each token would parse what exceeds the budget. */
type RowOf = (policy: PolicySource) => object | undefined;

const budgetShare = 1 / 16;
/** Estimate for the tables of all resources without their rules. */
const entryBytes = 8_192;

export function* parsePolicies(
  sources: readonly PolicySource[],
  parse = ({ text, hasBlocks }: PolicySource): SlicedWork<RuleSet> => parseStoredRulesSliced(text, hasBlocks),
): SlicedWork<readonly PolicyRules[]> {
  const policies: PolicyRules[] = [];
  for (const { text, hasBlocks, ...policy } of sources) {
    policies.push({ ...policy, rules: yield* parse({ ...policy, text, hasBlocks }) });
  }
  return policies;
}

export class PolicyCache {
  readonly #entries = new Map<
    string,
    { readonly value: RuleSet | CompiledPolicies; readonly bytes: number }
  >();
  readonly #reservation: Reservation;
  readonly #rowOf: RowOf | undefined;
  readonly #byRow = new WeakMap<object, PolicySource & { readonly rules: RuleSet }>();
  #bytes = 0;

  constructor(retention: Retention, rowOf?: RowOf) {
    this.#rowOf = rowOf;
    this.#reservation = retention.reserve(budgetShare);
  }

  *compile(sources: readonly PolicySource[], namespace: string): SlicedWork<CompiledPolicies> {
    const key = JSON.stringify([namespace, sources]);
    const known = this.#get(key);
    if (known !== undefined) return known as CompiledPolicies;
    const policies = yield* parsePolicies(sources, (source) => this.#parse(source));
    const compiled = yield* compilePolicies(policies, namespace);
    this.#add(key, compiled, estimateRuleBytes(policies));
    return compiled;
  }

  *#parse(source: PolicySource): SlicedWork<RuleSet> {
    const { text, hasBlocks } = source;
    const row = this.#rowOf?.(source);
    const stored = row && this.#byRow.get(row);
    // The row can be newer than the policy that a sliced compilation has read.
    if (stored?.text === text && stored.hasBlocks === hasBlocks) return stored.rules;
    const key = `${hasBlocks} ${text}`;
    const known = this.#get(key);
    if (known !== undefined) return known as RuleSet;
    const rules = yield* parseStoredRulesSliced(text, hasBlocks);
    if (row === undefined) this.#add(key, rules, estimateRuleBytes([{ rules }]));
    else this.#byRow.set(row, { ...source, rules });
    return rules;
  }

  #get(key: string): RuleSet | CompiledPolicies | undefined {
    const entry = this.#entries.get(key);
    if (entry === undefined) return undefined;
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    return entry.value;
  }

  #add(key: string, value: RuleSet | CompiledPolicies, ruleBytes: number): void {
    const { bytesMax } = this.#reservation;
    // The names in the rules keep a second copy of the text alive.
    const bytes = entryBytes + 2 * key.length + ruleBytes;
    // A huge merge would evict its own parsed policies. Concurrent work may have added the key.
    if (bytes > bytesMax / 2 || this.#entries.has(key)) return;
    this.#entries.set(key, { value, bytes });
    this.#bytes += bytes;
    for (const [oldest, entry] of this.#entries) {
      if (this.#bytes <= bytesMax) break;
      this.#entries.delete(oldest);
      this.#bytes -= entry.bytes;
    }
    this.#reservation.resize(this.#bytes);
  }
}
