/** Syntax validation of values before they are saved. */
import type { Syntax } from "./value.ts";

export interface SyntaxProblem {
  readonly syntax: Exclude<Syntax, "text">;
  /** The parser's message, in English. It usually names the line and column. */
  readonly message: string;
  /** Offset in the text; 0 if the parser reports none. */
  readonly at: number;
}

/** Returns the first syntax error. Loads the YAML parser on demand. */
export async function findSyntaxProblem(text: string, syntax: Syntax): Promise<SyntaxProblem | undefined> {
  if (syntax === "text") return undefined;
  const problem = syntax === "json" ? jsonProblem(text) : await yamlProblem(text);
  return problem && { syntax, ...problem };
}

type Found = Omit<SyntaxProblem, "syntax"> | undefined;

function jsonProblem(text: string): Found {
  try {
    JSON.parse(text);
    return undefined;
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    return { message: error.message, at: Number(/position (\d+)/u.exec(error.message)?.[1] ?? 0) };
  }
}

async function yamlProblem(text: string): Promise<Found> {
  const { isAlias, parseAllDocuments, visit } = await import("yaml");
  for (const document of parseAllDocuments(text)) {
    const [error] = document.errors;
    // The lines after the first quote the source.
    if (error !== undefined) return { message: error.message.replace(/:?\n.*/su, ""), at: error.pos[0] };
    // The parser reports an unknown alias only when it builds the value.
    const anchors = new Set<string | undefined>();
    let found: Found;
    visit(document, {
      Node: (_, node) => {
        if (!isAlias(node)) anchors.add(node.anchor);
        else if (!anchors.has(node.source)) {
          found ??= { message: `Unresolved alias *${node.source}`, at: node.range?.[0] ?? 0 };
        }
      },
    });
    if (found !== undefined) return found;
  }
  return undefined;
}
