/** Random JSON values for the schemas of the OpenAPI document: mostly plausible, sometimes at an edge. */
import type { Rng } from "../../../src/lib/rng.ts";
import { openApiDocument } from "../../../src/wire/api/openapi.ts";
import type { JsonObject, JsonValue } from "../../../src/wire/schema/codec.ts";
import { isJsonArray } from "../../../src/wire/schema/collections.ts";

export interface Schema {
  readonly $ref?: string;
  readonly anyOf?: readonly Schema[];
  readonly const?: JsonValue;
  readonly type?: string;
  readonly format?: string;
  readonly contentEncoding?: string;
  readonly items?: Schema;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly additionalProperties?: Schema;
}

interface Document {
  readonly paths: Record<
    string,
    Record<string, { requestBody?: { content: Record<string, { schema?: Schema }> } }>
  >;
  readonly components: { readonly schemas: Record<string, Schema> };
}
const document = openApiDocument("0") as unknown as Document;

/** Returns the schema of an operation's JSON body, if it has one. */
export function bodySchema(method: string, path: string): Schema | undefined {
  return document.paths[path]?.[method.toLowerCase()]?.requestBody?.content["application/json"]?.schema;
}

/** Marks a number that `JSON.stringify` cannot write. */
const literal = (digits: string): string => `@literal ${digits}`;

export function jsonText(value: JsonValue): string {
  return JSON.stringify(value).replaceAll(/"@literal ([^"]*)"/gu, "$1");
}

const oddTexts = [
  "",
  " ",
  "*",
  "a b",
  "a/b",
  "a.b",
  "İ",
  "i",
  "ΑΣ",
  "ασ",
  "ας",
  "ß",
  "ſ",
  "\u212a",
  "k",
  "é",
  "e\u0301",
]
  .concat([
    "😀",
    "\uffff",
    "\ud800",
    "\ufeffa",
    "a\n",
    '"\\',
    "<&>",
    "\u2028",
    "__proto__",
    "constructor",
    "10",
    "2",
  ])
  .concat("x".repeat(300));
const oddIntegers = [-1, 0, 65_535, 65_536, 2 ** 31, 2 ** 32, -(2 ** 31) - 1, 2 ** 53 - 1]
  .map(String)
  .concat(["9007199254740993", "9223372036854775807", "9223372036854775808", "18446744073709551615"])
  .map(literal);
const oddFloats = ["0.1", "-0.0", "1e-320", "1e308", "1e999", "33.333", "1.0", "1e21"].map(literal);
const nodeIds = ["a", "b", "c"].map((digit) => `${digit.repeat(8)}-0000-4000-8000-000000000000`);

/** Few names, so that writes collide. */
export const pools = {
  node: ["n1", "n2", "n3", "N1"],
  nodeId: ["", "", ...nodeIds, "AAAAAAAA-0000-4000-8000-000000000000"],
  service: ["a", "b", "c", "d", "gw", "gw2", "A", "B"],
  check: ["c1", "c2", "C1", "serfHealth"],
  key: ["k", "k/a", "k/b", "K", "l/", "k/ä"],
} as const;

/** Plausible strings by field name. The first match wins. */
const plausible: readonly (readonly [RegExp, readonly string[]])[] = [
  [/^Node$/u, pools.node],
  [/^(CheckID|NodeChecks|Checks)$/u, pools.check],
  [/^Key$/u, pools.key],
  [/^Status$/u, ["passing", "passing", "warning", "critical", "Passing"]],
  [/^Kind$/u, ["", "connect-proxy", "mesh-gateway", "terminating-gateway", "ingress-gateway", "api-gateway"]],
  [/Address(es)?$|VIPs$/u, ["192.0.2.1", "192.0.2.2", "2001:db8::1", "0:0:0:0:0:0:0:0"]],
  [/Datacenters?$/u, ["", "dc1"]],
  [/(Namespace|Partition|SamenessGroup|PeerName|Token)$/u, [""]],
  [/^Protocol$/u, ["http", "http", "tcp", "grpc", "HTTP"]],
  [/Mode$/u, ["", "local", "transparent", "strict", "permissive"]],
  [/^Action$/u, ["allow", "deny"]],
  [/^Behavior$/u, ["release", "delete"]],
  [/TTL$/u, ["1h", "86400s"]],
  [/^Path/u, ["/", "/a"]],
  [/Subset$/u, ["", "v1"]],
  [/^Meta$/u, ["v", "V", "consul-version", "consul-wan-federation"]],
];

export class Values {
  readonly rng: Rng;

  constructor(rng: Rng) {
    this.rng = rng;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.rng.below(choices.length)] as T;
  }

  /** Picks from the pool, or occasionally an edge-case string. */
  name(pool: readonly string[]): string {
    return this.pick(this.rng.chance(1, 12) ? oddTexts : pool);
  }

  /** Replaces or adds one field somewhere in a value. */
  mutated(value: JsonValue, given: Schema, member = ""): JsonValue {
    const schema = resolved(given, value);
    if (isJsonArray(value) && value.length > 0 && schema.items !== undefined && this.rng.chance(5, 6)) {
      const at = this.rng.below(value.length);
      return value.with(at, this.mutated(value[at] ?? null, schema.items, member));
    }
    if (!isObject(value) || schema.properties === undefined) return this.of(schema, member);
    const { properties } = schema;
    const inner = Object.keys(value).filter((name) => name in properties && typeof value[name] === "object");
    const name = this.pick(inner.length > 0 && this.rng.chance(1, 2) ? inner : Object.keys(properties));
    return { ...value, [name]: this.mutated(value[name] ?? null, properties[name] ?? {}, name) };
  }

  /** Returns a new value of a schema. */
  of(given: Schema, member = "", depth = 0): JsonValue {
    const schema = resolved(given, null);
    if (schema.const !== undefined) return schema.const;
    if (this.rng.chance(1, 16)) return null;
    const some = <T>(make: () => T): T[] => Array.from({ length: depth > 4 ? 0 : this.rng.below(3) }, make);
    const { items, properties, additionalProperties: values } = schema;
    if (items !== undefined) return some(() => this.of(items, member, depth + 1));
    if (values !== undefined)
      return Object.fromEntries(some(() => [this.#text(member), this.of(values, member, depth + 1)]));
    if (properties === undefined) return this.#scalar(schema, member);
    const members = Object.entries(properties).filter(
      (_, __, all) => depth <= 4 && this.rng.chance(2, all.length + 1),
    );
    return Object.fromEntries(members.map(([name, inner]) => [name, this.of(inner, name, depth + 1)]));
  }

  #scalar({ type, format, contentEncoding }: Schema, member: string): JsonValue {
    const isOdd = this.rng.chance(1, 4);
    if (type === undefined) return this.#freeForm(0);
    if (type === "boolean") return this.rng.chance(2, 3);
    if (type === "integer") return isOdd ? this.pick(oddIntegers) : this.pick([1, 2, 80, 8080]);
    if (type === "number") return isOdd ? this.pick(oddFloats) : this.pick([0, 50, 100]);
    // Durations; lifetimes are long, so that nothing expires during a run.
    if (type !== "string")
      return member.endsWith("TTL")
        ? "1h"
        : this.pick([...(isOdd ? oddIntegers : []), "0s", "1.5s", "1h", 15]);
    if (format !== undefined)
      return this.pick(["2999-01-02T03:04:05.678901234+01:00", "0001-01-01T00:00:00Z"]);
    return contentEncoding === undefined ? this.#text(member) : this.pick(["", "YQ==", "/wD+"]);
  }

  #text(member: string): string {
    return this.name(plausible.find(([names]) => names.test(member))?.[1] ?? pools.service);
  }

  #freeForm(depth: number): JsonValue {
    const makers: readonly (() => JsonValue)[] = [
      () => this.pick(oddTexts),
      () => this.pick([...oddIntegers, ...oddFloats]),
      () => this.pick([true, false, null, 1, "http", [], {}]),
      () => [this.#freeForm(depth + 1), this.#freeForm(depth + 1)],
      () => ({ [this.pick(oddTexts)]: this.#freeForm(depth + 1) }),
      () => nested(this.pick([10, 61, 70, 200])),
    ];
    return this.pick(depth > 2 ? makers.slice(0, 3) : makers)();
  }
}

function nested(levels: number): JsonValue {
  return levels === 0 ? 1 : { in: nested(levels - 1) };
}

export function isObject(value: JsonValue | undefined): value is JsonObject {
  return typeof value === "object" && value !== null && !isJsonArray(value);
}

/** Follows references. Of several structs it takes the one with the value's `Kind`. */
function resolved(schema: Schema, value: JsonValue): Schema {
  if (schema.$ref !== undefined)
    return resolved(
      document.components.schemas[schema.$ref.slice(schema.$ref.lastIndexOf("/") + 1)] ?? {},
      value,
    );
  if (schema.anyOf === undefined) return schema;
  if (schema.anyOf.map(({ type }) => type).join() === "integer,string") return { type: "duration" };
  const choices = schema.anyOf.map((one) => resolved(one, value));
  const kind = isObject(value) ? value["Kind"] : undefined;
  return choices.find(({ properties }) => properties?.["Kind"]?.const === kind) ?? choices[0] ?? {};
}
