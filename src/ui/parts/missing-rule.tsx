/** Shows the ACL rule that would allow a denied request. */
import type { JSX } from "preact";
import { parseMissingPermission, parseDeniedRequest } from "../../domain/errors/match.ts";
import type { Need } from "../data/live.ts";
import { lazy } from "./lazy.ts";

const Advice = lazy(async () => (await import("./missing-rule-advice.tsx")).MissingRuleAdvice);
const NeededRules = lazy(async () => (await import("./missing-rule-advice.tsx")).NeededRules);

/** Parses an error message. Renders nothing unless it is a permission error, or `needs` names what was denied. */
export function MissingRule({
  text,
  needs = [],
}: {
  readonly text: string;
  readonly needs?: readonly Need[];
}): JSX.Element | null {
  const denial = parseMissingPermission(text);
  if (denial !== undefined) {
    const name = unquoted(denial["name"] ?? '""');
    return name === undefined ? null : (
      <MissingPermission key={text} right={denial["right"] ?? ""} name={name} />
    );
  }
  if (needs.some(({ Segment }) => Segment)) return <NeededRules needs={needs} />;
  const request = parseDeniedRequest(text);
  if (request === undefined) return null;
  const { method = "", path = "" } = request;
  return <Advice key={text} requests={[{ kind: "request", method, path, accessor: undefined }]} />;
}

/** Shows the rule for a permission known to be missing. `name` is "" for resources without segments. */
export function MissingPermission({
  right,
  name,
}: {
  readonly right: string;
  readonly name: string;
}): JSX.Element {
  return <Advice requests={[{ kind: "right", right, name, isPrefix: false, accessor: undefined }]} />;
}

/** Unquotes a Go string, which is usually valid JSON; undefined otherwise. */
function unquoted(quoted: string): string | undefined {
  try {
    return String(JSON.parse(quoted));
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
