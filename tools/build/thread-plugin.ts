/** Embeds the program of the HTTP threads as text, so that a bundle can start them without further files. */
import { join } from "node:path";
import type { BunPlugin } from "bun";
import { minify } from "./compiler-options.mjs";

export const threadEntry: string = join(import.meta.dirname, "../../src/runtime/http/threads/entry.ts");

/** Returns the value of `threadProgram` in a build. A thread has globals of its own, which `banner` can set. */
export async function bundledThreadProgram(banner = ""): Promise<{ source: string; isCode: true }> {
  const { outputs } = await Bun.build({
    entrypoints: [threadEntry],
    target: "node",
    // Both runtimes evaluate a worker's text as CommonJS.
    format: "cjs",
    minify,
    banner,
  });
  const [output] = outputs;
  if (output === undefined) throw new Error(`the bundler wrote nothing for ${threadEntry}`);
  return { source: await output.text(), isCode: true };
}

/** Bundles the program first: a build inside a plugin's callback never finishes. */
export async function threadPlugin(banner = ""): Promise<BunPlugin> {
  const contents = `export const threadProgram = ${JSON.stringify(await bundledThreadProgram(banner))};`;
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
