/**
 * Builds `proconsul/client` and `proconsul/testing`, with their types:
 *
 *     dist/sdk/client.js, testing.js    for every runtime, without dependencies
 *     dist/sdk/*.d.ts                   declarations reachable from the two entries, also in subfolders
 *     dist/sdk/all.cjs, *.d.cts         both entries for `require`, with the same types
 */
import { execFileSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { dirname, join, posix } from "node:path";
import { assert } from "../../src/lib/assert.ts";
import { writeClientTypes } from "../docs/api/client-types.ts";
import { libraryMinify } from "./compiler-options.mjs";
import { readerPlugin } from "./reader-plugin.ts";

type Entries = readonly ("client" | "testing")[];

const root = join(import.meta.dirname, "../..");
const sources = join(root, "src/sdk");
const relativeImport = /((?:from |import\()")(\.[\w./-]+)\.ts"/gu;

/** Builds into `folder`, replacing it. Throws `AggregateError` with the bundler's errors. */
export async function buildSdk(folder: string, entries: Entries = ["client", "testing"]): Promise<void> {
  writeClientTypes();
  mkdirSync(dirname(folder), { recursive: true });
  const scratch = `${folder}-${process.pid}`;
  try {
    await Bun.build({
      entrypoints: entries.map((name) => join(sources, `${name}.ts`)),
      outdir: scratch,
      // The browser target also loads in the other runtimes.
      target: "browser",
      external: ["node:*"],
      format: "esm",
      splitting: true,
      plugins: [readerPlugin],
      minify: libraryMinify,
    });
    await buildForRequire(scratch, entries);
    writeTypes(scratch, entries);
    rmSync(folder, { recursive: true, force: true });
    renameSync(scratch, folder);
  } finally {
    rmSync(scratch, { recursive: true, force: true });
  }
}

/** Builds CommonJS for Jest and older programs. A single file lets both entries share their classes. */
async function buildForRequire(folder: string, entries: Entries): Promise<void> {
  const entry = join(sources, "all.ts");
  const built = await Bun.build({
    entrypoints: [entry],
    files: { [entry]: entries.map((name) => `export * from "./${name}.ts";`).join("\n") },
    target: "node",
    format: "cjs",
    // Otherwise the bundler embeds this host's source path.
    define: { "import.meta.url": "moduleUrl" },
    // The client alone must not depend on Node, since bundlers for browsers may pick this file.
    banner: entries.includes("testing")
      ? 'const moduleUrl = require("node:url").pathToFileURL(__filename).href;'
      : "",
    plugins: [readerPlugin],
    minify: libraryMinify,
  });
  const text = (await built.outputs[0]?.text()) ?? "";
  writeFileSync(join(folder, "all.cjs"), text);
}

/** Emits declarations file by file, without resolving imports, and keeps those reachable from the entries. */
function writeTypes(folder: string, entries: Entries): void {
  const all = mkdtempSync(`${folder}-types-`);
  try {
    const config = join(all, "tsconfig.json");
    const options = {
      extends: join(root, "tsconfig.json"),
      compilerOptions: {
        noEmit: false,
        declaration: true,
        emitDeclarationOnly: true,
        // `npm run check` does the type checking.
        noCheck: true,
        // A type that would need inference is an error.
        isolatedDeclarations: true,
        allowJs: false,
        noResolve: true,
        stripInternal: true,
        types: [],
        rootDir: sources,
        outDir: all,
      },
      include: [],
      files: readdirSync(sources, { recursive: true, encoding: "utf8" })
        .filter((name) => name.endsWith(".ts") && !name.endsWith(".test.ts"))
        .map((name) => join(sources, name)),
    };
    writeFileSync(config, JSON.stringify(options));
    const compiler = join(dirname(Bun.resolveSync("typescript/package.json", root)), "../.bin/tsc");
    execFileSync(compiler, ["-p", config], { stdio: "pipe" });
    const left = entries.map((name) => `${name}.d.ts`);
    const seen = new Set<string>();
    for (let name = left.pop(); name !== undefined; name = left.pop()) {
      if (seen.has(name)) continue;
      seen.add(name);
      const text = readFileSync(join(all, name), "utf8");
      for (const [, , path = ""] of text.matchAll(relativeImport)) {
        const other = posix.join(posix.dirname(name), `${path}.d.ts`);
        assert(!other.startsWith("../"), `${name} shows users a type of the layers below`);
        left.push(other);
      }
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      for (const kind of ["", "c"]) {
        // Rewrites `.ts` specifiers to the published script names.
        const types = text
          .replaceAll(relativeImport, `$1$2.${kind}js"`)
          // Private fields would make the classes of the two packages incompatible.
          .replaceAll(/^ *#private;\n/gmu, "")
          // Side-effect imports have no types.
          .replaceAll(/^import "[^"]+";\n/gmu, "");
        const file = join(folder, name.replace(/ts$/u, `${kind}ts`));
        writeFileSync(file, `/// <reference lib="esnext.disposable" />\n${types}`);
      }
    }
  } finally {
    rmSync(all, { recursive: true, force: true });
  }
}

if (import.meta.main) await buildSdk(join(root, "dist/sdk"));
