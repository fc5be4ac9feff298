/** Renders the changes of a policy's rules for the timeline. Comments may hold secrets, and are left out. */
import { parseStoredRulesSliced, RulesError } from "./parse.ts";
import { renderRule } from "./render.ts";
import type { RuleSet } from "./rule-set.ts";
import { cutGrants, diffGrants, type Grant } from "../../domain/acl-grants.ts";
import { forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { AclPolicyBatchSet } from "../../wire/structs/acl-requests.ts";
import type { AclPolicy } from "../../wire/structs/acl.ts";
import type { Infer } from "../../wire/schema/codec.ts";

type TimelineFields = Pick<Infer<typeof AclPolicyBatchSet>, "Stamp" | "RuleChanges">;
type RuleChanges = TimelineFields["RuleChanges"];

/** No namespace has a longer name. Each line of a block repeats it. */
const blockNameLengthMax = 64;

/** Without a stamp, nothing records the rules. */
export function stampWithRules(Stamp: TimelineFields["Stamp"], changes: RuleChanges): TimelineFields {
  return { Stamp, RuleChanges: Stamp ? changes : undefined };
}

/** Returns `undefined` if the text is unchanged. `parsed` holds the rules of `after`, if the caller has them. */
export function* ruleChanges(
  before: AclPolicy | undefined,
  after: AclPolicy | undefined,
  parsed?: RuleSet,
): SlicedWork<RuleChanges> {
  if (before?.Rules === after?.Rules) return undefined;
  const old = yield* linesOf(before?.Rules ?? "", before?.HasBlocks === true);
  const current = yield* linesOf(after?.Rules ?? "", true, parsed);
  const changes = cutGrants(diffGrants(old ?? [], current ?? []));
  const IsCut = changes.IsCut || old === undefined || current === undefined;
  return { ...changes, IsCut, ModifyIndex: before?.ModifyIndex ?? 0 };
}

/** Returns one line for each rule; `undefined` for a text that does not parse, as in the legacy syntax. */
function* linesOf(source: string, honorsBlocks: boolean, parsed?: RuleSet): SlicedWork<Grant[] | undefined> {
  const lines: Grant[] = [];
  const add = (Value: string): number => lines.push({ Kind: "rule", Value, ID: "" });
  try {
    const { rules, blocks = [] } = parsed ?? (yield* parseStoredRulesSliced(source, honorsBlocks));
    yield* forEachSliced(rules, (rule) => add(renderRule(rule)));
    for (const block of blocks) {
      const head = `namespace${block.isPrefix ? "_prefix" : ""} ${JSON.stringify(block.name.slice(0, blockNameLengthMax))}`;
      if (block.level !== undefined) add(`${head} { policy = "${block.level}" }`);
      yield* forEachSliced(block.rules, (rule) => add(`${head} { ${renderRule(rule)} }`));
    }
    return lines;
  } catch (error) {
    if (error instanceof RulesError) return undefined;
    throw error;
  }
}
