/**
 * Generates the SDK's route types, `src/sdk/routes.schema.ts`, from the API table.
 *
 * Structs become interfaces of the same name, and operations become properties of `Routes`. Each export of
 * `parameters.ts` also becomes an interface, which routes refer to instead of repeating its parameters.
 */
import { existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../../src/lib/assert.ts";
import type { Codec, Form, FormMember, ScalarKind } from "../../../src/wire/schema/codec.ts";
import { bareName } from "../../../src/wire/schema/struct.ts";
import { fieldDoc } from "./field-docs/lookup.ts";
import {
  isOpaqueContent,
  isUnionContent,
  type Content,
  type Operation,
  type Parameter,
  type Parameters,
  type UnionContent,
} from "../../../src/wire/api/operation.ts";
import * as sharedParameters from "../../../src/wire/api/parameters.ts";
import { requiredEntryFields, requiredFields } from "./required-inputs.ts";
import { formOf, type StructForm } from "../../../src/wire/api/schema-registry.ts";
import { areas, entriesOf, requiresBody, type Entry } from "../../../src/wire/api/table.ts";

const scalars: Readonly<Record<ScalarKind, string>> = {
  text: "string",
  bool: "boolean",
  int: "number",
  float: "number",
  duration: "Duration",
  time: "string",
  bytes: "Base64",
  any: "unknown",
};

const parameterTypes: Readonly<Record<Parameter["kind"], string>> = {
  flag: "boolean",
  // Unlike a flag, `false` is sent explicitly.
  choice: '"true" | "false"',
  text: "string",
  integer: "number | string",
  duration: "string",
  time: "string",
};

const columnsMax = 110;

const head = `/** Request and response types of every HTTP API route. Generated from src/wire/api; do not edit. */

/** Nanoseconds, or a duration string such as "1m30s". */
export type Duration = number | string;
/** Base64-encoded bytes; decode with \`atob\`. */
export type Base64 = string;
/** A raw request body. Strings are sent as UTF-8. */
export type Bytes = string | Uint8Array | AsyncIterable<Uint8Array>;
`;

interface Group {
  readonly name: string;
  readonly parameters: Parameters;
}

/** Shared parameter groups, largest first. */
const groups: readonly Group[] = Object.entries<Parameters>(sharedParameters)
  .map(([name, parameters]) => ({ name: `${name.charAt(0).toUpperCase()}${name.slice(1)}Query`, parameters }))
  .toSorted((a, b) => Object.keys(b.parameters).length - Object.keys(a.parameters).length);

/** Splits parameters into the candidate groups that they contain completely, and the remainder. */
function factor(parameters: Parameters, candidates: readonly Group[]) {
  const rest = new Map(Object.entries(parameters));
  const names: string[] = [];
  for (const group of candidates) {
    const members = Object.entries(group.parameters);
    if (!members.every(([name, parameter]) => rest.get(name) === parameter)) continue;
    names.push(group.name);
    for (const [name] of members) rest.delete(name);
  }
  return { names, rest: [...rest] };
}

function groupLines({ name, parameters }: Group, at: number): readonly string[] {
  const { names, rest } = factor(parameters, groups.slice(at + 1));
  const start = `interface ${name}${names.length === 0 ? "" : ` extends ${names.join(", ")}`} {`;
  const lines = rest.flatMap((entry) => parameterLines(entry, "  "));
  return lines.length === 0 ? [`${start}}`, ""] : [start, ...lines, "}", ""];
}

/** Returns the source of the generated module. */
export function clientTypes(): string {
  const structs = new Structs();
  const entries = areas.flatMap(entriesOf);
  const paths = [...new Set(entries.map(({ path }) => path))];
  const routes = paths.flatMap((path) => [
    `  ${JSON.stringify(path)}: {`,
    ...entries.filter((entry) => entry.path === path).flatMap((entry) => routeOf(entry, structs)),
    "  };",
  ]);
  return [
    head,
    ...groups.flatMap(groupLines),
    "/**",
    " * Routes by path and method. `required`: the body is required, with at least these fields. `absent`: status 404",
    " * means that the resource does not exist.",
    " */",
    "export interface Routes {",
    ...routes,
    "}",
    ...structs.texts(),
    "",
  ].join("\n");
}

function routeOf(entry: Entry, structs: Structs): readonly string[] {
  const { path, method, operation } = entry;
  const { summary, query = {}, body, response, mayBeAbsent } = operation;
  const named = [...path.matchAll(/\{(\w+)\}/gu)].map(([, name = ""]) => name);
  const route = `${method} ${path}`;
  const clash = named.find((name) => Object.hasOwn(query, name));
  assert(clash === undefined, `${path} has two parameters called ${clash}`);
  return [
    ...comment(summary, "    "),
    `    ${method}: {`,
    ...paramsLines(named, query),
    ...(body === undefined ? [] : [`      body: ${bodyType(body, structs)};`]),
    ...(body !== undefined && requiresBody(entry) ? requiredLines(route, body, structs) : []),
    `      answer: ${answerType(response, structs)};`,
    ...otherAnswers(operation, structs),
    ...(mayBeAbsent === true ? ["      absent: true;"] : []),
    "    };",
  ];
}

function requiredLines(route: string, body: Content, structs: Structs): readonly string[] {
  const pick = (struct: string, fields: readonly string[]): string =>
    `Pick<${struct}, ${fields.map((field) => JSON.stringify(field)).join(" | ")}>`;
  if (!isUnionContent(body)) {
    const fields = requiredFields[route];
    return [`      required: ${fields === undefined ? "unknown" : pick(bodyType(body, structs), fields)};`];
  }
  if (body.structs.some((one) => formOf(one).kind !== "struct")) return ["      required: unknown;"];
  const names = body.structs.map((one) => structs.bare(formOf(one)));
  const picks = names.map((name) => `        | ${pick(name, requiredEntryFields(name))}`);
  return ["      required:", `${picks.join("\n")};`];
}

function paramsLines(inPath: readonly string[], query: Parameters): readonly string[] {
  const inQuery = Object.keys(query).filter((name) => query[name]?.isRequired === true);
  const { names, rest } = factor(query, groups);
  const required = inPath.map((name) => `${name}: string`);
  if (rest.length === 0) {
    const parts = required.length === 0 ? names : [...names, `{ ${required.join("; ")} }`];
    return [`${paramsHead(parts.length === 0 ? ["{}"] : parts)};`];
  }
  return [
    paramsHead([...names, "{"]),
    ...required.map((member) => `        ${member};`),
    ...rest.flatMap((entry) => parameterLines(entry, "        ", inQuery.includes(entry[0]))),
    "      };",
  ];
}

function paramsHead(parts: readonly string[]): string {
  const line = `      params: ${parts.join(" & ")}`;
  return line.length < columnsMax ? line : `      params: ${parts.join(" &\n        ")}`;
}

function parameterLines(
  [name, parameter]: readonly [string, Parameter],
  indent: string,
  isRequired = false,
): readonly string[] {
  const one = parameterTypes[parameter.kind];
  const type = parameter.isRepeated === true ? `${one} | readonly ${one}[]` : one;
  const declaration = isRequired ? `: ${type}` : `?: ${type} | undefined`;
  return [...comment(parameter.description, indent), `${indent}${memberName(name)}${declaration};`];
}

/** Renders the response types of parameters that change the response's shape. */
function otherAnswers({ query = {} }: Operation, structs: Structs): readonly string[] {
  const others = Object.entries(query).flatMap(([name, { response }]) =>
    response === undefined ? [] : [`        ${memberName(name)}: ${answerType(response, structs)};`],
  );
  return others.length === 0 ? [] : ["      answerWith: {", ...others, "      };"];
}

function answerType(content: Content, structs: Structs): string {
  if (isUnionContent(content)) return structs.several(content);
  if (!isOpaqueContent(content)) {
    // Agents return an empty list or map, never null.
    const form = formOf(content);
    return form.kind === "list" || form.kind === "map" ? structs.bare(form) : structs.typeOf(content);
  }
  if (content.media === "") return "undefined";
  if (content.media === "application/json") return "unknown";
  return content.media.startsWith("text/") ? "string" : "Uint8Array";
}

function bodyType(content: Content, structs: Structs): string {
  if (isUnionContent(content)) return structs.several(content);
  if (!isOpaqueContent(content)) return structs.bare(formOf(content));
  return content.media === "application/json" ? "unknown" : "Bytes";
}

/** Collects the referenced structs and renders them as interfaces. */
class Structs {
  readonly #forms = new Map<string, StructForm>();
  readonly #several = new Map<string, readonly string[]>();

  /** Registers a union of structs and returns its type. */
  several({ name, structs, isList }: UnionContent): string {
    this.#several.set(
      name,
      structs.map((one) => this.bare(formOf(one))),
    );
    return isList ? `${name}[]` : name;
  }

  typeOf(codec: Codec<unknown>): string {
    const type = this.bare(formOf(codec));
    return codec.zero === null && type !== "unknown" ? `${type} | null` : type;
  }

  bare(form: Form): string {
    if (form.kind === "list") return `${inBrackets(this.typeOf(form.item))}[]`;
    if (form.kind === "map") return `Record<string, ${this.typeOf(form.item)}>`;
    if (form.kind !== "struct")
      return form.only === undefined ? scalars[form.kind] : JSON.stringify(form.only);
    const name = bareName(form.name);
    this.#forms.set(name, form);
    return name;
  }

  /** Renders all collected types and their dependencies, sorted by name. */
  texts(): readonly string[] {
    const written = new Map<string, readonly string[]>(
      [...this.#several].map(([name, members]) => [
        name,
        [
          "",
          `export type ${name} =`,
          ...members.map((one, at) => `  | ${one}${at === members.length - 1 ? ";" : ""}`),
        ],
      ]),
    );
    // The map grows during iteration: a field may refer to a new struct.
    for (const [name, { members }] of this.#forms) {
      const lines = members.flatMap((member) => this.#member(name, member));
      const start = `export interface ${name} {`;
      written.set(name, ["", ...(lines.length === 0 ? [`${start}}`] : [start, ...lines, "}"])]);
    }
    return [...written].toSorted(([a], [b]) => (a < b ? -1 : 1)).flatMap(([, lines]) => lines);
  }

  #member(struct: string, { name, codec, omitEmpty }: FormMember): readonly string[] {
    const doc = fieldDoc(struct, name);
    const declaration = `  ${memberName(name)}${omitEmpty ? "?" : ""}: ${this.typeOf(codec)};`;
    return doc === undefined ? [declaration] : [...comment(doc, "  "), declaration];
  }
}

function inBrackets(type: string): string {
  return type.includes("|") ? `(${type})` : type;
}

function memberName(name: string): string {
  return /^\w+$/u.test(name) ? name : JSON.stringify(name);
}

/** Renders a doc comment. Links to the manual are reduced to their text. */
function comment(description: string, indent: string): readonly string[] {
  const plain = description.replaceAll(/\[([^\]]*)\]\([^)]*\)/gu, "$1").replaceAll("*/", "* /");
  const line = `${indent}/** ${plain} */`;
  if (line.length <= columnsMax) return [line];
  const lines = [`${indent} *`];
  for (const word of plain.split(" ")) {
    const longer = `${lines.at(-1)} ${word}`;
    if (longer.length <= columnsMax) lines[lines.length - 1] = longer;
    else lines.push(`${indent} * ${word}`);
  }
  return [`${indent}/**`, ...lines, `${indent} */`];
}

/** Leaves a current file untouched, since `bin/proconsul` takes a newer source file for a change. */
export function writeClientTypes(): void {
  const file = join(import.meta.dirname, "../../../src/sdk/routes.schema.ts");
  const text = clientTypes();
  if (existsSync(file) && readFileSync(file, "utf8") === text) return;
  // Builds may run at the same time.
  writeFileSync(`${file}.${process.pid}`, text);
  renameSync(`${file}.${process.pid}`, file);
}
