/** Assertions on JWT claims: selectors in which `${node}` is the requesting node's name. */
import { HilError } from "../domain/hil/parse.ts";
import { HilTemplate } from "../domain/hil/template.ts";
import { TextBudget } from "../domain/hil/text-budget.ts";
import { compileExpression } from "../wire/filter/compile.ts";
import { FilterError } from "../wire/filter/filter-error.ts";
import { parseSelector } from "../wire/filter/selector.ts";
import { list, map } from "../wire/schema/collections.ts";
import { str } from "../wire/schema/scalars.ts";
import { struct } from "../wire/schema/struct.ts";
import { ProconsulError } from "../lib/errors.ts";

export class AssertionError extends ProconsulError {
  readonly code = "claim-assertion";
}

const claims = struct("claims", { value: map(str), list: map(list(str)) });
const variables: ReadonlySet<string> = new Set(["node", "segment", "partition"]);
const noFunctions: ReadonlySet<string> = new Set();

/** Claims, keyed by their mapped names. */
export interface AssertedClaims {
  readonly value: Readonly<Record<string, string>>;
  readonly list: Readonly<Record<string, readonly string[]>>;
}

/** Compiles an assertion for a node. The name must not contain quotes or whitespace. Throws `AssertionError`. */
export function compileAssertion(text: string, node: string): (claims: AssertedClaims) => boolean {
  try {
    return compileExpression(parseSelector(filled(text, node)), claims, () => undefined);
  } catch (error) {
    if (!(error instanceof FilterError || error instanceof HilError)) throw error;
    throw new AssertionError(error.message, { cause: error });
  }
}

function filled(text: string, node: string): string {
  if (!text.includes("${")) return text;
  return HilTemplate.parse(text)
    .check({ variables, functions: noFunctions })
    .render({
      budget: new TextBudget(),
      variable: (name) => (name === "node" ? node.toLowerCase() : name === "partition" ? "default" : ""),
      call: () => "",
    });
}
