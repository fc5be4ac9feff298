/** Generates the "Objects" part of the API reference: one section for each struct that an endpoint uses. */
import { assert } from "../../../src/lib/assert.ts";
import type { Codec, ScalarKind } from "../../../src/wire/schema/codec.ts";
import { bareName } from "../../../src/wire/schema/struct.ts";
import { configStructs } from "../../../src/wire/structs/config/entry.ts";
import { collectSections } from "../config-entries/objects.ts";
import { includesRow, shareRows, type Row, type Table } from "../shared-rows.ts";
import { fieldDoc } from "./field-docs/lookup.ts";
import type { UnionContent } from "../../../src/wire/api/operation.ts";
import { formOf, type StructForm } from "../../../src/wire/api/schema-registry.ts";

const scalarNames: Readonly<Record<ScalarKind, string>> = {
  text: "string",
  bool: "boolean",
  int: "number",
  float: "number",
  duration: "duration",
  time: "time",
  bytes: "base64",
  any: "any",
};

export function code(text: string): string {
  return `\`${text}\``;
}

export function cell(text: string): string {
  return text.replaceAll("|", String.raw`\|`);
}

/** The suffix keeps an object's anchor apart from that of a section with the same name, such as "Status". */
const headingOf = (name: string): string => `### ${name} object`;
const linkTo = (name: string): string => `[${name}](#${name.toLowerCase()}-object)`;

function configEntryLink({ name, members }: StructForm): string {
  const field = members.find((member) => member.name === "Kind");
  const form = field === undefined ? undefined : formOf(field.codec);
  const kind = form !== undefined && "only" in form ? form.only : undefined;
  assert(kind !== undefined, `${name} has no constant Kind`);
  return `[${code(kind)}](config-entries.md#${kind})`;
}

const configForms = new Set(configStructs.map(formOf));

/** Headings in `config-entries.md` of the structs that config entries contain, by their members. */
const configObjects = new Map(
  collectSections().flatMap(({ nested }) => nested.map(({ members, title }) => [members, title] as const)),
);

function fieldRow(struct: string, name: string, type: string): Row {
  return { name: code(name), cells: [type, cell(fieldDoc(struct, name) ?? "")] };
}

/** Fields that the page describes once. */
const commonFields: readonly Row[] = Object.entries({
  Namespace: "string",
  Partition: "string",
  PeerName: "string",
  CreateIndex: "number",
  ModifyIndex: "number",
  Hash: "base64",
  Index: "number",
  LastContact: "duration",
  KnownLeader: "boolean",
  ConsistencyLevel: "string",
  NotModified: "boolean",
  Backend: "number",
  ResultsFilteredByACLs: "boolean",
}).map(([name, type]) => fieldRow("*", name, type));

function tableOf(rows: readonly Row[]): string {
  const lines = rows.map(({ name, cells }) => `| ${name} | ${cells.join(" | ")} |\n`);
  return `| Field | Type | Description |\n|---|---|---|\n${lines.join("")}`;
}

export function commonFieldsTable(): string {
  return tableOf(commonFields);
}

interface ObjectTable extends Table {
  readonly commonRows: readonly Row[];
}

function fieldsText({ reference, rows, commonRows }: ObjectTable): string {
  const names = commonRows.map(({ name }) => name);
  const blocks = [
    ...(reference === undefined ? [] : [`Fields ${reference}\n`]),
    ...(rows.length === 0 ? [] : [tableOf(rows)]),
    ...(names.length === 0 ? [] : [`[Common fields](#common-fields): ${names.join(", ")}\n`]),
  ];
  return blocks.length === 0 ? "Has no fields.\n" : blocks.join("\n");
}

/** Collects the structs that the page refers to. Config entries and their parts link to their own reference instead. */
export class ObjectRegistry {
  readonly #structs = new Map<string, StructForm>();
  readonly #unions = new Map<string, readonly Codec<unknown>[]>();

  unionName({ name, structs, isList }: UnionContent): string {
    this.#unions.set(name, structs);
    return `${isList ? "list of " : ""}${linkTo(name)}`;
  }

  nameOf(codec: Codec<unknown>): string {
    const form = formOf(codec);
    if (form.kind === "list") return `list of ${this.nameOf(form.item)}`;
    if (form.kind === "map") return `map of ${this.nameOf(form.item)}`;
    if (form.kind !== "struct")
      return form.only === undefined ? scalarNames[form.kind] : code(`"${form.only}"`);
    if (configForms.has(form)) return configEntryLink(form);
    const title = configObjects.get(form.members);
    if (title !== undefined) return `[${title}](config-entries.md#${title.toLowerCase()})`;
    this.#structs.set(bareName(form.name), form);
    return linkTo(bareName(form.name));
  }

  /** Returns the sections of all collected objects, in alphabetical order. */
  sections(): string {
    const bodies = new Map<string, string>();
    for (const [name, structs] of this.#unions)
      bodies.set(name, `One of:\n\n${structs.map((one) => `* ${this.nameOf(one)}\n`).join("")}`);

    const objects: ObjectTable[] = [];
    // The map grows during iteration: a field may refer to a new struct.
    for (const [name, form] of this.#structs) objects.push(this.#objectTable(name, form));
    for (const object of shareRows(objects)) bodies.set(object.title, fieldsText(object));

    return [...bodies]
      .toSorted(([a], [b]) => (a.toLowerCase() < b.toLowerCase() ? -1 : 1))
      .map(([name, body]) => `${headingOf(name)}\n\n${body}`)
      .join("\n");
  }

  #objectTable(struct: string, { members }: StructForm): ObjectTable {
    const rows = members.map(({ name, codec }) => fieldRow(struct, name, this.nameOf(codec)));
    return {
      title: struct,
      link: linkTo(struct),
      rows: rows.filter((row) => !includesRow(commonFields, row)),
      commonRows: rows.filter((row) => includesRow(commonFields, row)),
    };
  }
}
