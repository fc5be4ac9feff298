/**
 * Reads the Markdown files in `descriptions`.
 *
 * A `## TITLE` line begins the text of the section or object with that title; `## ONE, OTHER` applies to several, and a
 * title may occur again. Rows `| FIELD | DEFAULT | DESCRIPTION |` describe fields, and other lines introduce them.
 * A field without a description here keeps the one of the client's types (`tools/docs/api/field-docs`).
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fieldDoc } from "../api/field-docs/lookup.ts";
import type { DocumentedObject, Section } from "./objects.ts";

interface FieldText {
  readonly fallback: string;
  readonly description: string;
}

interface ObjectText {
  readonly introduction: string;
  readonly fields: ReadonlyMap<string, FieldText>;
}

/** Texts by title. */
export type Descriptions = ReadonlyMap<string, ObjectText>;

export function readDescriptions(): Descriptions {
  const folder = join(import.meta.dirname, "descriptions");
  const files = readdirSync(folder).toSorted();
  const withoutTitle = (file: string): string =>
    readFileSync(join(folder, file), "utf8").replace(/^# .*/u, "");
  return parseDescriptions(files.map(withoutTitle).join("\n"));
}

/** Throws if a field is described twice. */
export function parseDescriptions(text: string): Descriptions {
  const found = new Map<string, ObjectText>();
  for (const part of text.split(/^## /mu).slice(1)) {
    const [heading = "", ...lines] = part.split("\n");
    const prose = lines.filter((line) => !line.startsWith("|")).join("\n");
    const rows = lines.filter((line) => line.startsWith("|"));
    for (const title of heading.split(", ")) {
      const earlier = found.get(title);
      const fields = new Map(earlier?.fields);
      for (const row of rows) {
        const [, name = "", fallback = "", description = ""] = row.split("|").map((cell) => cell.trim());
        if (fields.has(name)) throw new Error(`${title}.${name} is described twice`);
        fields.set(name, { fallback, description });
      }
      found.set(title, { introduction: `${earlier?.introduction ?? ""}\n${prose}`.trim(), fields });
    }
  }
  return found;
}

/** Returns a field's default and description. Each is "" if there is none. */
export function describeField(all: Descriptions, object: DocumentedObject, name: string): FieldText {
  const described = all.get(object.title)?.fields.get(name);
  return {
    fallback: described?.fallback ?? "",
    description: described?.description || (fieldDoc(object.struct, name) ?? ""),
  };
}

/** Lists the fields and sections without a description, and the descriptions of things that do not exist. */
export function checkDescriptions(all: Descriptions, sections: readonly Section[]): readonly string[] {
  const objects = sections.flatMap(({ main: described, nested }) =>
    described === undefined ? nested : [described, ...nested],
  );
  const titles = new Set([...sections, ...objects].map(({ title }) => title));
  const fields = new Set(
    objects.flatMap(({ title, members }) => members.map(({ name }) => `${title}.${name}`)),
  );
  const missing = [
    ...sections.map(({ title }) => title).filter((title) => (all.get(title)?.introduction ?? "") === ""),
    ...objects.flatMap((object) =>
      object.members
        .filter(({ name }) => describeField(all, object, name).description === "")
        .map(({ name }) => `${object.title}.${name}`),
    ),
  ];
  const unknown = [...all].flatMap(([title, text]) =>
    titles.has(title)
      ? [...text.fields.keys()].map((name) => `${title}.${name}`).filter((name) => !fields.has(name))
      : [title],
  );
  return [
    ...missing.map((name) => `${name} has no description`),
    ...unknown.map((name) => `${name} is described, but does not exist`),
  ];
}
