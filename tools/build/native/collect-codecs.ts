/**
 * Prints the bodies of all struct codecs as a JSON list. Runs as its own process, since it replaces two modules.
 *
 * It loads each module that can declare a struct, and has the product's own generator compile each declaration.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../../src/lib/assert.ts";
import type * as Structs from "../../../src/wire/schema/struct.ts";
import { filesBelow, isTestFile } from "../../check/source-files.ts";

const root = join(import.meta.dirname, "../../..");
const structPath = join(root, "src/wire/schema/struct.ts");
const bodies = new Set<string>();

Bun.plugin({
  name: "record-codecs",
  setup(build) {
    build.onLoad({ filter: /schema\/compiled-factories\.ts$/u }, () => ({
      exports: { findFactory: (body: string) => void bodies.add(body) },
      loader: "object",
    }));
    build.onLoad({ filter: /schema\/struct\.ts$/u }, () => ({
      contents: `${readFileSync(structPath, "utf8").replace("export function struct<", "function declareStruct<")}
        export const declarations = [];
        export function struct(...declaration) {
          declarations.push(declaration);
          return declareStruct(...declaration);
        }`,
      loader: "ts",
    }));
  },
});

for (const path of filesBelow(root, "src")) {
  if (!path.endsWith(".ts") || isTestFile(path) || path.startsWith("src/ui/")) continue;
  const mayDeclare =
    path.startsWith("src/wire/") || /\/wire\/schema\//u.test(readFileSync(join(root, path), "utf8"));
  if (mayDeclare) await import(join(root, path));
}

const { declarations, compileStruct } = (await import(structPath)) as typeof Structs & {
  readonly declarations: readonly Parameters<typeof Structs.compileStruct>[];
};
assert(declarations.length > 0, "the sources declare structs");
for (const declaration of declarations) compileStruct(...declaration);

await Bun.write(Bun.stdout, JSON.stringify([...bodies].toSorted()));
