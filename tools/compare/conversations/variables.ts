/** Substitutes variables in strings and JSON values. */
import type { JsonValue } from "../../../src/wire/schema/codec.ts";
import type { Variables } from "./scenario.ts";

const variable = /\{\{([A-Za-z_][\w.]*)\}\}/g;
const call = /\{\{@([a-z0-9]+):(.*?)\}\}/gs;
const number = /^\{\{#([A-Za-z_][\w.]*)\}\}$/;

const functions: Readonly<Record<string, (argument: string) => string>> = {
  b64: (text) => Buffer.from(text, "utf8").toString("base64"),
  repeat: (argument) => {
    const [text = "", count] = argument.split(":");
    return text.repeat(Number(count));
  },
  urlenc: encodeURIComponent,
};

function valueOf(name: string, variables: Variables): string {
  const value = variables[name];
  if (value === undefined) throw new Error(`variable ${name} is not set`);
  return String(value);
}

/** Substitutes variables before functions, so that they can be function arguments. */
export function fillText(text: string, variables: Variables): string {
  return text
    .replace(variable, (_, name: string) => valueOf(name, variables))
    .replace(call, (_, name: string, argument: string) => {
      const run = functions[name];
      if (run === undefined) throw new Error(`unknown function @${name}`);
      return run(argument);
    });
}

/** Substitutes variables in every string and key of a value. */
export function fill<Value>(value: Value, variables: Variables): Value {
  return fillJson(value as JsonValue, variables) as Value;
}

function fillJson(value: JsonValue, variables: Variables): JsonValue {
  if (typeof value === "string") {
    const name = number.exec(value)?.[1];
    return name === undefined ? fillText(value, variables) : Number(valueOf(name, variables));
  }
  if (Array.isArray(value)) return value.map((one: JsonValue) => fillJson(one, variables));
  if (value === null || typeof value !== "object") return value;
  return Object.fromEntries(
    Object.entries(value).map(([key, one]) => [fillText(key, variables), fillJson(one, variables)]),
  );
}

/** Returns the value at a path such as `0.Meta.a`. `\.` is a literal dot. */
export function valueAt(root: unknown, path: string): unknown {
  let value = root;
  for (const part of path.split(/(?<!\\)\./)) {
    if (value === null || typeof value !== "object") return undefined;
    value = (value as Readonly<Record<string, unknown>>)[part.replaceAll("\\.", ".")];
  }
  return value;
}
