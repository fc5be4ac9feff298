/** Embeds the program of the HTTP threads as text, so that every build can start them without further files. */
import { join } from "node:path";
import type { BunPlugin } from "bun";
import { minify } from "./compiler-options.mjs";

/** Returns the value of `threadProgram` in a build. */
export async function bundledThreadProgram(): Promise<{ source: string; isCode: true }> {
  const entry = join(import.meta.dirname, "../../src/runtime/http/threads/entry.ts");
  const { outputs } = await Bun.build({
    entrypoints: [entry],
    target: "node",
    // Both runtimes evaluate a worker's text as CommonJS.
    format: "cjs",
    minify,
  });
  const [output] = outputs;
  if (output === undefined) throw new Error(`the bundler wrote nothing for ${entry}`);
  return { source: await output.text(), isCode: true };
}

/** Bundles the program first: a build inside a plugin's callback never finishes. */
export async function threadPlugin(): Promise<BunPlugin> {
  const contents = `export const threadProgram = ${JSON.stringify(await bundledThreadProgram())};`;
  return {
    name: "threads",
    setup(build) {
      build.onLoad({ filter: /runtime\/http\/threads\/program-source\.ts$/u }, () => ({
        contents,
        loader: "js",
      }));
    },
  };
}
