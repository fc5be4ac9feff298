/**
 * Boolean query parameters.
 *
 * For most of them Consul checks only presence, so `recurse=false` deletes a tree. Here a false value counts as absent,
 * on every route. An unclear value, such as Python's `None`, counts as true, unless the flag is `destructive`.
 */
import { once } from "../lib/once.ts";
import { areas, entriesOf } from "../wire/api/table.ts";

const flags = once(
  (): ReadonlySet<string> =>
    new Set([
      "pretty",
      ...areas
        .flatMap(entriesOf)
        .flatMap(({ operation: { query = {} } }) =>
          Object.entries(query).flatMap(([name, { kind }]) => (kind === "flag" ? [name] : [])),
        ),
    ]),
);
const no = /^(?:0|f|false|n|no|off)$/iu;
const yes = /^(?:|1|t|true|y|yes|on)$/iu;

/** Interprets a parameter's value. */
export function readFlag(name: string, value: string): "no flag" | "yes" | "no" | "unclear" {
  if (!flags().has(name)) return "no flag";
  if (no.test(value)) return "no";
  return yes.test(value) ? "yes" : "unclear";
}
