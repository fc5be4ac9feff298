/**
 * Decodes an auth method's `Config` against the schema of its type.
 *
 * Decoding is weakly typed: a number may be a string, a scalar may replace a one-element list, and names are
 * case-insensitive. All errors are reported together. Source: Consul's use of mapstructure (`WeaklyTypedInput`,
 * `ErrorUnused`); messages were recorded.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { hidden, isSecret } from "../../lib/text/secret-text.ts";
import { coerce } from "../../wire/filter/coerce.ts";
import { type JsonObject, type JsonValue, isJsonArray } from "../../wire/schema/codec.ts";
import { LoginError } from "./method-error.ts";

interface Kinds {
  readonly text: string;
  readonly texts: readonly string[];
  readonly map: Readonly<Record<string, string>>;
  readonly flag: boolean;
  /** A flag that is on if unset. */
  readonly onFlag: boolean;
  readonly integer: number;
  /** Nested fields, for another `readConfig`. */
  readonly block: JsonObject | null;
}

/** Field types by name. */
export type ConfigFields = Readonly<Record<string, keyof Kinds>>;

/** A decoded `Config`. Missing fields have their zero value. */
export type ConfigValues<F extends ConfigFields> = { readonly [Name in keyof F]: Kinds[F[Name]] };

/** Decodes a `Config`. Throws `LoginError`. */
export function readConfig<const F extends ConfigFields>(
  config: JsonObject | null,
  fields: F,
): ConfigValues<F> {
  const problems: string[] = [];
  const left = new Map(Object.entries(config ?? {}));
  const values = Object.entries(fields).map(([name, kind]) => {
    const found = left.has(name) ? name : [...left.keys()].find((key) => isSameName(key, name));
    const value = found === undefined ? null : (left.get(found) ?? null);
    if (found !== undefined) left.delete(found);
    return [name, readers[kind](value, name, problems)] as const;
  });
  if (left.size > 0) problems.push(`'' has invalid keys: ${[...left.keys()].sort().join(", ")}`);
  if (problems.length > 0) {
    const lines = problems.sort().map((problem) => `* ${problem}`);
    throw new LoginError(
      `error decoding config: ${problems.length} error(s) decoding:\n\n${lines.join("\n")}`,
    );
  }
  return Object.fromEntries(values) as ConfigValues<F>;
}

function isSameName(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

type Reader<T> = (value: JsonValue, fieldPath: string, problems: string[]) => T;

const readText: Reader<string> = (value, fieldPath, problems) => {
  if (value === null) return "";
  if (typeof value === "boolean") return value ? "1" : "0";
  if (typeof value === "object") {
    return reportTypeMismatch(value, { path: fieldPath, wanted: "string", problems, instead: "" });
  }
  return String(value);
};

const readTexts: Reader<readonly string[]> = (value, fieldPath, problems) => {
  if (value === null) return [];
  const items = isJsonArray(value) ? value : [value];
  return items.map((item, index) => readText(item, `${fieldPath}[${index}]`, problems));
};

const readMap: Reader<Readonly<Record<string, string>>> = (value, fieldPath, problems) => {
  if (value === null) return {};
  // Some tools encode a block as a list of maps.
  if (isJsonArray(value)) {
    return Object.fromEntries(
      value.flatMap((item, index) => Object.entries(readMap(item, `${fieldPath}[${index}]`, problems))),
    );
  }
  if (typeof value !== "object") {
    problems.push(`'${fieldPath}' expected a map, got '${goType(value)}'`);
    return {};
  }
  return Object.fromEntries(
    Object.entries(value as JsonObject).map(([name, one]) => [
      name,
      readText(one, `${fieldPath}[${name}]`, problems),
    ]),
  );
};

const readFlag: Reader<boolean> = (value, fieldPath, problems) => {
  if (value === null || value === "") return false;
  if (typeof value === "boolean") return value;
  if (typeof value === "object") {
    return reportTypeMismatch(value, { path: fieldPath, wanted: "bool", problems, instead: false });
  }
  if (typeof value !== "string") return Number(value) !== 0;
  const read = coerce(value, "bool");
  if ("value" in read) return read.value === true;
  problems.push(`cannot parse '${fieldPath}' as bool: ${read.problem}`);
  return false;
};

const readInteger: Reader<number> = (value, fieldPath, problems) => {
  if (value === null || value === "") return 0;
  if (typeof value === "object") {
    return reportTypeMismatch(value, { path: fieldPath, wanted: "int", problems, instead: 0 });
  }
  if (typeof value !== "string") return Math.trunc(Number(value));
  const read = coerce(value, "int");
  if ("value" in read) return Number(read.value);
  problems.push(`cannot parse '${fieldPath}' as int: ${read.problem}`);
  return 0;
};

const readBlock: Reader<JsonObject | null> = (value, fieldPath, problems) => {
  if (typeof value === "object" && !isJsonArray(value)) return value;
  // The message omits the value, which may be a key.
  problems.push(`'${fieldPath}' expected a map, got '${goType(value)}'`);
  return null;
};

const readers: { readonly [K in keyof Kinds]: Reader<Kinds[K]> } = {
  text: readText,
  texts: readTexts,
  map: readMap,
  flag: readFlag,
  onFlag: (value, fieldPath, problems) => readFlag(value ?? true, fieldPath, problems),
  integer: readInteger,
  block: readBlock,
};

function reportTypeMismatch<T>(
  value: JsonValue,
  o: { readonly path: string; readonly wanted: string; readonly problems: string[]; readonly instead: T },
): T {
  // The message reaches the agent's log and the audit log.
  const shown = isSecret(o.path) ? hidden : goValue(value);
  const found = `got unconvertible type '${goType(value)}', value: '${shown}'`;
  o.problems.push(`'${o.path}' expected type '${o.wanted}', ${found}`);
  return o.instead;
}

const goTypes: Readonly<Partial<Record<string, string>>> = {
  string: "string",
  boolean: "bool",
  number: "float64",
  bigint: "int64",
};

function goType(value: JsonValue): string {
  return goTypes[typeof value] ?? (isJsonArray(value) ? "[]interface {}" : "map[string]interface {}");
}

/** Formats a value like Go's `%v`. */
function goValue(value: JsonValue): string {
  if (value === null) return "<nil>";
  if (typeof value !== "object") return String(value);
  if (isJsonArray(value)) return `[${value.map(goValue).join(" ")}]`;
  const members = Object.entries(value as JsonObject).sort(([one], [other]) => (one < other ? -1 : 1));
  return `map[${members.map(([name, one]) => `${name}:${goValue(one)}`).join(" ")}]`;
}

/** Throws `LoginError` if two claims map to the same name. */
export function checkTargets(mappings: Readonly<Record<string, string>>, fieldPath: string): void {
  const seen = new Set<string>();
  for (const target of Object.values(mappings)) {
    if (seen.has(target)) {
      throw new LoginError(`${fieldPath} contains multiple mappings for key ${quoteGo(target)}`);
    }
    seen.add(target);
  }
}
