/** Keeps the fields of a record from forging lines of their own on a terminal. */
import type { CommandContext } from "../command.ts";

/** Fields that are printed as blocks: ACL rules and templates, and JSON, which escapes line ends itself. */
const blockFields: ReadonlySet<string> = new Set(["Rules", "Template", "Schema", "Config"]);

/** Passes the strings and keys of JSON-like data through `inline`, at any depth. Copies only for a terminal. */
export function inlineFields<Data>(
  { host, inline }: Pick<CommandContext, "host" | "inline">,
  data: Data,
): Data {
  if (host.stdout.isTerminal !== true) return data;

  const visit = (value: unknown): unknown => {
    if (typeof value === "string") return inline(value);
    if (Array.isArray(value)) return value.map(visit);
    if (typeof value !== "object" || value === null) return value;
    return Object.fromEntries(
      Object.entries(value).map(([key, field]) => [inline(key), blockFields.has(key) ? field : visit(field)]),
    );
  };
  return visit(data) as Data;
}
