/** The built-ins that the bundle uses and Node 20 lacks. `built-ins.test.ts` finds those missing from this list. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../src/lib/assert.ts";

/** Modules of core-js. Its public entries would also replace built-ins that Node has. */
const modules: readonly string[] = [
  "es.symbol.dispose",
  "es.symbol.async-dispose",
  "es.suppressed-error.constructor",
  "es.disposable-stack.constructor",
  "es.async-disposable-stack.constructor",
  "es.promise.try",
  "es.promise.with-resolvers",
];

/** Returns a script that defines the built-ins. It carries its license, since no other build has this code. */
export async function polyfillScript(): Promise<string> {
  const entry = join(import.meta.dirname, "entry.js");
  const { outputs } = await Bun.build({
    entrypoints: [entry],
    files: { [entry]: modules.map((name) => `import "core-js/modules/${name}.js";`).join("\n") },
    format: "iife",
    minify: true,
  });

  const license = readFileSync(new URL(import.meta.resolve("core-js/LICENSE")), "utf8");
  return `/*! core-js\n${license}*/\n${await must(outputs[0], "a build has an output").text()}`;
}
