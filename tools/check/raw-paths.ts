/** Rejects API paths that the CLI, the client or the web UI spell by hand, since the compiler cannot check them. */
import { Visitor, type ParseResult } from "oxc-parser";
import { lineOf } from "./imports.ts";
import { isTestFile } from "./source-files.ts";

/** The bare prefix `/v1/` names no route. */
const rawPath = /^["`}]\/(?:v1|debug\/pprof)\/[^"]/u;

export function rawPathProblems(path: string, parsed: ParseResult, text: string): readonly string[] {
  if (!/^src\/(?:cli|client|sdk|ui)\//u.test(path) || path.endsWith(".schema.ts") || isTestFile(path))
    return [];
  if (!/["`}]\/(?:v1|debug)\//u.test(text)) return [];
  const problems: string[] = [];
  const check = ({ start, end }: { readonly start: number; readonly end: number }): void => {
    if (rawPath.test(text.slice(start, end)) && !text.startsWith(" satisfies Route", end))
      problems.push(
        `${path}:${lineOf(text, start)}: raw API path: name the route with call, apiRoute or apiHref`,
      );
  };
  new Visitor({ Literal: check, TemplateElement: check }).visit(parsed.program);
  return problems;
}
