/**
 * Generates the struct codecs at build time, since a native executable would only interpret code from a string.
 *
 * The program still derives each codec's text on first use, and finds the compiled function by the text's hash. So a
 * function can never serve another declaration, and a struct that is declared at run time still works.
 */
import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import type { BunPlugin } from "bun";
import { assert } from "../../../src/lib/assert.ts";

const outputBytesMax = 64 * 1024 * 1024;

/** Returns the bodies of all codecs, sorted. */
export async function collectCodecs(): Promise<readonly string[]> {
  const script = join(import.meta.dirname, "collect-codecs.ts");
  const { stdout } = await promisify(execFile)(process.execPath, [script], { maxBuffer: outputBytesMax });
  return JSON.parse(stdout) as readonly string[];
}

/** Returns the replacement of `compiled-factories.ts`. Unlike a map, a switch costs nothing at the start. */
export function renderFactories(bodies: readonly string[]): string {
  const byHash = new Map(bodies.map((body) => [Bun.hash(body).toString(36), body]));
  assert(byHash.size === bodies.length, "each codec has its own hash");

  const cases = [...byHash].map(([hash, body]) => `case "${hash}": return (scope) => { ${body} };`);
  return `export function findFactory(body) { switch (Bun.hash(body).toString(36)) {\n${cases.join("\n")}\n} }`;
}

/** Names the classes of readers and writers, so that the compiler calls their methods directly. */
function withTypes(source: string): string {
  const typed = source
    .replace("findFactory(body)", "findFactory(body: string): Factory | undefined")
    .replaceAll("decodeStruct(reader)", "decodeStruct(reader: MsgpackReader)")
    .replaceAll("function encodeStruct(writer,", "function encodeStruct(writer: MsgpackWriter,");
  return `// @ts-nocheck
    import type { MsgpackReader } from "../msgpack/reader.ts";
    import type { MsgpackWriter } from "../msgpack/writer.ts";
    export type Factory = (scope: any) => unknown;
    ${typed}`;
}

export async function codecPlugin(): Promise<BunPlugin> {
  const contents = withTypes(renderFactories(await collectCodecs()));
  return {
    name: "struct-codecs",
    setup(build) {
      build.onLoad({ filter: /schema\/compiled-factories\.ts$/u }, () => ({ contents, loader: "ts" }));
    },
  };
}
