/** Bundler plugin that keeps one language of each message table, so that a visitor downloads no other. */
import { readFileSync } from "node:fs";
import type { BunPlugin } from "bun";
import type { Language } from "../../src/ui/text/language.ts";
import { inlineReaders } from "./reader-plugin.ts";

/** Rewrites `messages({ en: A, zh: B })` to `({ en: A })`, which the bundler also knows to be free of side effects. */
export async function languagePlugin(language: Language): Promise<BunPlugin> {
  // Imported lazily, since it may be missing along with the other UI packages.
  const { parseSync, Visitor } = await import("oxc-parser");
  const keepLanguage = (path: string, source: string): string => {
    let retained = "";
    let copiedUntil = 0;
    new Visitor({
      CallExpression({ callee, arguments: [table], start, end }) {
        if (callee.type !== "Identifier" || callee.name !== "messages") return;
        const translated = (table?.type === "ObjectExpression" ? table.properties : []).find(
          (one) => one.type === "Property" && one.key.type === "Identifier" && one.key.name === language,
        );
        if (translated === undefined)
          throw new Error(`${path}: messages() needs a literal with "${language}"`);
        retained += `${source.slice(copiedUntil, start)}({${source.slice(translated.start, translated.end)}})`;
        copiedUntil = end;
      },
    }).visit(parseSync(path, source).program);
    return retained + source.slice(copiedUntil);
  };
  return {
    name: "one-language",
    setup(build) {
      build.onLoad({ filter: /[\\/]src[\\/]ui[\\/].*\.tsx?$/u }, async ({ path }) => {
        // Only one plugin can load a file.
        const source = await inlineReaders(path, readFileSync(path, "utf8"));
        const contents = source.includes("messages(") ? keepLanguage(path, source) : source;
        return { contents, loader: path.endsWith(".tsx") ? "tsx" : "ts" };
      });
    },
  };
}
