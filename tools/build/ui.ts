/**
 * Builds the web UI: `index.html` and content-hashed assets.
 *
 *     bun tools/build/ui.ts FOLDER
 *
 * Uses Bun's bundler, which is available wherever the sources run and supports the same syntax as the checks.
 * The application is bundled once per language, and `start.ts` loads one of them. Chunks without text are shared.
 */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import type { BunPlugin } from "bun";
import { languages, type Language } from "../../src/ui/text/language.ts";
import { readerPlugin } from "./reader-plugin.ts";
import { languagePlugin } from "./ui-language-plugin.ts";

const uiFolder = join(import.meta.dirname, "../../src/ui");

/** Polyfill for the symbol behind `using`, which Safari lacks before 27.3. Added to every script that may run first. */
const disposal = 'Symbol.dispose??=Symbol.for("Symbol.dispose");';

/** Output scripts by file name, with their sources and imports. */
export type UiScripts = Readonly<Record<string, UiScript>>;

export interface UiScript {
  /** Entry module; `undefined` for a shared chunk. */
  readonly source: string | undefined;
  /** Static imports. */
  readonly needs: readonly string[];
  /** Dynamic imports. */
  readonly later: readonly string[];
}

/** Chunks with less source than this are folded into their importers, since each costs a request. */
const chunkBytesMin = 16_384;

/** Writes the UI into `folder` and returns its import graph. Throws `AggregateError` with the bundler's errors. */
export async function buildUi(folder: string): Promise<UiScripts> {
  mkdirSync(folder, { recursive: true });
  // Maps the names in index.html to the hashed ones.
  const names = new Map<string, string>();
  const scripts: Record<string, UiScript> = {};
  const bundle = async (entries: readonly string[], plugins: BunPlugin[]): Promise<void> => {
    const built = await Bun.build({
      entrypoints: entries.map((entry) => join(uiFolder, entry)),
      outdir: folder,
      target: "browser",
      format: "esm",
      splitting: true,
      minChunkSize: chunkBytesMin,
      // The preload table of all chunks would add 2 kB to every first load.
      modulePreload: false,
      metafile: true,
      minify: true,
      plugins,
      naming: { entry: "[name]-[hash].[ext]", chunk: "part-[hash].[ext]", asset: "[name]-[hash].[ext]" },
      define: { "process.env.NODE_ENV": '"production"' },
    });
    for (const { path, kind } of built.outputs) {
      if (kind !== "chunk") names.set(basename(path).replace(/-[^-]*(?=\.\w+$)/u, ""), basename(path));
    }
    Object.assign(scripts, scriptsOf(built.metafile));
  };
  await bundle(["start.ts"], []);
  const styles = await stylePlugin();
  let links = "";
  for (const language of Object.keys(languages) as Language[]) {
    // `own-hub.ts` is the shared worker of all tabs. Code that it shares with the page is downloaded once.
    await bundle(["main.tsx", "data/own-hub.ts"], [await languagePlugin(language), readerPlugin, styles]);
    const main = names.get("main.js") ?? "";
    const link = (rel: string, name = ""): string =>
      `<link rel="${rel}" hreflang="${language}" href="./${name}" />`;
    // The entry's imports are listed too, which avoids a request waterfall.
    links += [main, ...(scripts[main]?.needs ?? [])].map((name) => link("program", name)).join("");
    links += link("worker", names.get("own-hub.js"));
  }
  await minifyAgain(folder, scripts);
  const page = readFileSync(join(uiFolder, "index.html"), "utf8")
    .replace("./icon.svg", iconDataUrl())
    .replace(/(?<=(?:src|href)="\.\/)[^"]+/gu, (wanted) => names.get(wanted) ?? wanted)
    .replace("</head>", `${links}</head>`);
  writeFileSync(join(folder, "index.html"), page);
  return scripts;
}

/**
 * Writes the page of `sites ui` into `folder`. It is served on loopback only, so one script holds both languages.
 * Throws `AggregateError` with the bundler's errors.
 */
export async function buildSitesPage(folder: string): Promise<void> {
  const source = join(uiFolder, "sites");
  await Bun.build({
    entrypoints: [join(source, "main.tsx")],
    outdir: folder,
    target: "browser",
    minify: true,
    banner: disposal,
    plugins: [await stylePlugin()],
    define: { "process.env.NODE_ENV": '"production"' },
  });
  const page = readFileSync(join(source, "index.html"), "utf8");
  writeFileSync(join(folder, "index.html"), page.replace("./icon.svg", iconDataUrl()));
}

/** Returns a plugin that minifies the stylesheets that pages import as text. */
async function stylePlugin(): Promise<BunPlugin> {
  const entrypoints = [...new Bun.Glob("**/*.css").scanSync({ cwd: uiFolder, absolute: true })];
  // Built up front, since the bundler cannot run inside a plugin.
  const { outputs } = await Bun.build({ entrypoints, root: uiFolder, minify: true });
  const styles = new Map<string, string>();
  for (const output of outputs) styles.set(join(uiFolder, output.path), await output.text());
  return {
    name: "page-styles",
    setup(build) {
      build.onLoad({ filter: /\.css$/u }, ({ path }) => ({
        contents: styles.get(path) ?? "",
        loader: "text",
      }));
    },
  };
}

/** Returns the icon as a data URL: it is too small to justify a request. */
function iconDataUrl(): string {
  const icon = readFileSync(join(uiFolder, "style/icon.svg"), "utf8");
  return `data:image/svg+xml,${icon.trim().replaceAll('"', "'").replaceAll("#", "%23")}`;
}

function scriptsOf(metafile: Bun.BuildMetafile | undefined): UiScripts {
  const outputs = Object.entries(metafile?.outputs ?? {});
  return Object.fromEntries(
    outputs.map(([path, { entryPoint, imports }]) => {
      const named = (isLater: boolean): readonly string[] =>
        imports
          .filter(({ kind }) => (kind === "dynamic-import") === isLater)
          .map((one) => basename(one.path));
      return [basename(path), { source: entryPoint, needs: named(false), later: named(true) }];
    }),
  );
}

/** Reports whether a script can be evaluated first: it has no imports or is in an import cycle. */
function mayRunFirst(scripts: UiScripts, script: string): boolean {
  const needed = new Set(scripts[script]?.needs);
  // Iteration also visits the entries added here.
  for (const name of needed) scripts[name]?.needs.forEach((one) => needed.add(one));
  return needed.size === 0 || needed.has(script);
}

/** Minifies again, which saves 5 % over the bundler's output. */
async function minifyAgain(folder: string, scripts: UiScripts): Promise<void> {
  // Imported lazily, since it may be missing along with the other UI packages.
  const { minifySync } = await import("oxc-minify");
  for (const name of Object.keys(scripts).filter((one) => one.endsWith(".js"))) {
    const path = join(folder, name);
    const source = `${mayRunFirst(scripts, name) ? disposal : ""}${readFileSync(path, "utf8")}`;
    const { code, errors } = minifySync(name, source, { module: true });
    if (errors.length > 0) throw new Error(`${name}: ${errors[0]?.message}`);
    writeFileSync(path, code);
  }
}

if (import.meta.main) {
  const [folder] = process.argv.slice(2);
  if (folder === undefined) throw new Error("say which folder to write to");
  await buildUi(folder);
}
