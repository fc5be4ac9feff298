/**
 * Bundler plugin that evaluates `readerOf` and `pickOf` (`src/client/json/derive.ts`) at build time. The bundle gets
 * plain readers that tree-shake, and no struct. It uses no parser package, since production installs build too.
 */
import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import type { BunPlugin } from "bun";
import { allFields, derive, type ReaderFactory, type Selection } from "../../src/client/json/derive.ts";
import { assert, must } from "../../src/lib/assert.ts";
import type { Codec } from "../../src/wire/schema/codec.ts";

const structImport = /^import \* as (wire\w+) from "(.+)";$/gmu;
const deriveImport = /^import \{[^}]*\} from "(.+\/json)\/derive\.ts";$/mu;
const derivation = /\b(readerOf|pickOf)\(\s*(wire\w+)\.(\w+),?\s*/gu;
const shapesModule = /[\\/]go[\\/]\w+-shapes\.ts$/u;
const usage = 'Use `import * as wireName from "..."`, and pass `wireName.Struct` only to readerOf or pickOf';
/** A comment, a string, or one character. */
const token = /\/\*[^]*?\*\/|\/\/.*|"(?:[^"\\]|\\.)*"|[^]/gu;

const callText = (name: string, argument: string): string => `/* @__PURE__ */ $readers.${name}(${argument})`;
const sourceText: ReaderFactory<string> = {
  text: "$readers.text",
  number: "$readers.number",
  flag: "$readers.flag",
  anyValue: "$readers.anyValue",
  listOf: (item) => callText("listOf", item),
  mapOf: (item) => callText("mapOf", item),
  objectOf(members) {
    const fields = Object.entries(members).map(([name, reader]) => `${JSON.stringify(name)}: ${reader}`);
    return callText("objectOf", `{ ${fields.join(", ")} }`);
  },
};

export const readerPlugin: BunPlugin = {
  name: "derived-readers",
  setup(build) {
    // `all.ts` is the name of virtual entry points.
    build.onLoad(
      { filter: /[\\/]src[\\/](?:cli|client)[\\/](?!.*\ball\.ts$).*\.ts$/u },
      async ({ path }) => ({
        contents: shapesModule.test(path)
          ? await inlineShapes(path)
          : await inlineReaders(path, readFileSync(path, "utf8")),
        loader: "ts",
      }),
    );
  },
};

/** Returns a module with the same exports as plain data. Equal parts share a constant. */
async function inlineShapes(path: string): Promise<string> {
  const names = new Map<string, string>();
  const sourceOf = (value: unknown): string => {
    if (typeof value !== "object" || value === null) return JSON.stringify(value);
    if (Array.isArray(value)) return `[${value.map(sourceOf).join(",")}]`;
    const members = Object.entries(value).map(([key, member]) => `${key}:${sourceOf(member)}`);
    const literal = `{${members.join(",")}}`;
    const name = names.get(literal) ?? `$${names.size}`;
    names.set(literal, name);
    return name;
  };
  const exported = Object.entries((await import(path)) as object).map(
    ([name, shape]) => `export const ${name} = ${sourceOf(shape)};`,
  );
  return [...[...names].map(([literal, name]) => `const ${name} = ${literal};`), ...exported].join("\n");
}

/** Returns the source without its struct imports. Throws if it uses a struct in any other way. */
export async function inlineReaders(
  path: string,
  source: string,
  onMismatch: (problem: string) => void = () => undefined,
): Promise<string> {
  const modules = new Map<string, Readonly<Record<string, Codec<unknown>>>>();
  for (const [, name = "", specifier = ""] of source.matchAll(structImport))
    modules.set(name, (await import(join(dirname(path), specifier))) as Record<string, Codec<unknown>>);
  if (modules.size === 0 && !deriveImport.test(source)) return source;
  let text = source
    .replaceAll(structImport, "")
    .replace(deriveImport, 'import * as $$readers from "$1/reader.ts";');
  // In reverse, so that a nested call is replaced before the one around it.
  for (const match of [...text.matchAll(derivation)].toReversed()) {
    const [head, callee, module = "", name = ""] = match;
    const struct = must(modules.get(module)?.[name], `${path}: ${module}.${name} is not exported`);
    const { items, rest } = splitList(text.slice(match.index + head.length));
    const fields = { ...(callee === "readerOf" && allFields(struct)), ...parseSelection(items[0] ?? "{}") };
    text = text.slice(0, match.index) + derive(struct, fields, { ...sourceText, onMismatch }) + rest;
  }
  const leftover = new RegExp(`\\b(?:${["readerOf", "pickOf", ...modules.keys()].join("|")})[.(]`, "u").exec(
    text,
  );
  assert(leftover === null, `${path}: cannot evaluate ${leftover?.[0]} at build time. ${usage}`);
  return text;
}

function parseSelection(literal: string): Selection<string> {
  assert(literal.startsWith("{"), `the fields must be an object literal: ${literal}`);
  const fields = splitList(literal.slice(1)).items.map((item) => {
    const [, name = "", value = ""] = must(
      /^(\w+):\s*([^]+)$/u.exec(item) ?? undefined,
      `expected "Name: value": ${item}`,
    );
    if (value === "true" || value === "false") return [name, value === "true"] as const;
    return [name, value.startsWith("{") ? parseSelection(value) : value] as const;
  });
  return Object.fromEntries<Selection<string>[string]>(fields);
}

/** Splits at the top-level commas, up to the unmatched closing bracket. Drops top-level comments. */
function splitList(text: string): { readonly items: readonly string[]; readonly rest: string } {
  const items: string[] = [];
  let [item, depth] = ["", 0];
  for (const { 0: part, index } of text.matchAll(token)) {
    if ("([{".includes(part)) depth += 1;
    if (")]}".includes(part)) depth -= 1;
    if (depth < 0 || (depth === 0 && part === ",")) {
      if (item.trim() !== "") items.push(item.trim());
      if (depth < 0) return { items, rest: text.slice(index + 1) };
      item = "";
    } else if (depth > 0 || !/^\/[/*](?! @__PURE__)/u.test(part)) item += part;
  }
  throw new SyntaxError("unbalanced brackets in a derived reader");
}
