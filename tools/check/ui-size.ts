/**
 * Sums the first-load size of each web UI page, and the size of each part that loads on demand.
 * Fails if one exceeds its budget.
 *
 *     bun tools/check/ui-size.ts [--all]      prints the pages over budget; --all prints every page
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { languages } from "../../src/ui/text/language.ts";
import { buildUi, type UiScripts } from "../build/ui.ts";
import { gzipThoroughly } from "../build/pack-ui.ts";

/** Smaller than one photo, so that pages load instantly on phones too. */
const bytesMax = 60_000;
const filesMax = 10;

/** The services page, and the parts that it and the frame load unprompted. Excludes ACLs and prefetched pages. */
const servicesVisit = {
  sources: [
    "pages/services/services.tsx",
    "parts/charts/strips.tsx",
    "frame/deferred.ts",
    "frame/palette.tsx",
  ],
  limits: { bytes: Infinity, files: 20 },
};

/** Limit on a part that loads on demand, with those of its imports that the frame lacks. */
const partBytesMax = 30_000;
/** CodeMirror. A plain text field works while it loads. */
const largeParts: Readonly<Record<string, number>> = { "src/ui/pages/kv/edit/code-editor.ts": 140_000 };

interface Load {
  readonly page: string;
  readonly fileCount: number;
  /** Gzipped, without headers. */
  readonly bytes: number;
  readonly limits: { readonly bytes: number; readonly files: number };
}

/** A first load is the document, its assets, and the page script with its imports. */
function loadsOf(folder: string, scripts: UiScripts): readonly Load[] {
  const page = readFileSync(join(folder, "index.html"), "utf8");
  const references = [...page.matchAll(/(?:hreflang="(\w+)" )?(?:src|href)="\.\/([^"]+)"/gu)];
  const sizes = new Map<string, number>();
  const sizeOf = (file: string): number => {
    const size = sizes.get(file) ?? gzipThoroughly(readFileSync(join(folder, file))).length;
    sizes.set(file, size);
    return size;
  };
  return Object.keys(languages).flatMap((language) => {
    const named = references
      .filter(([, only = language]) => only === language)
      .map(([, , name = ""]) => name);
    const main = named.find((name) => scripts[name]?.source?.endsWith("main.tsx")) ?? "";
    const load = (name: string, ...entries: readonly string[]): Load => {
      const files = ["index.html", ...withNeeds(scripts, [...named, ...entries])];
      const bytes = files.reduce((sum, file) => sum + sizeOf(file), 0);
      return {
        page: `${name} (${language})`,
        fileCount: files.length,
        bytes,
        limits: { bytes: bytesMax, files: filesMax },
      };
    };
    const frame = withNeeds(scripts, named);
    const part = (script: string): Load => {
      const source = scripts[script]?.source ?? script;
      const files = [...withNeeds(scripts, [script])].filter((file) => !frame.has(file));
      const bytes = files.reduce((sum, file) => sum + sizeOf(file), 0);
      const limits = { bytes: largeParts[source] ?? partBytesMax, files: Infinity };
      return { page: `${source} (${language}, on demand)`, fileCount: files.length, bytes, limits };
    };
    const later = [...withNeeds(scripts, [main])].flatMap((name) => scripts[name]?.later ?? []);
    const visited = servicesVisit.sources.map((source) => {
      const script = later.find((name) => scripts[name]?.source?.endsWith(source));
      if (script === undefined) throw new Error(`found no lazy import of ${source}`);
      return script;
    });
    return [
      load("the frame", main),
      { ...load("the services page with its deferred parts", ...visited), limits: servicesVisit.limits },
      ...later.map((script) => load(scripts[script]?.source ?? script, script)),
      ...lazyScripts(scripts, main)
        .filter((script) => !later.includes(script))
        .map(part),
    ];
  });
}

/** Returns the targets of all dynamic imports that `main` leads to. */
function lazyScripts(scripts: UiScripts, main: string): readonly string[] {
  const found = new Set([main]);
  for (const name of found)
    for (const needed of withNeeds(scripts, [name])) scripts[needed]?.later.forEach((one) => found.add(one));
  return [...found].slice(1);
}

function withNeeds(scripts: UiScripts, names: readonly string[]): ReadonlySet<string> {
  const found = new Set(names);
  // Iteration also visits the entries added here.
  for (const name of found) scripts[name]?.needs.forEach((needed) => found.add(needed));
  return found;
}

const folder = mkdtempSync(join(tmpdir(), "proconsul-ui-size-"));
try {
  const loads = loadsOf(folder, await buildUi(folder));
  const isOver = ({ bytes, fileCount, limits }: Load): boolean =>
    bytes > limits.bytes || fileCount > limits.files;
  const shown = process.argv.includes("--all") ? loads : loads.filter(isOver);
  for (const { page, bytes, fileCount } of shown) {
    console.log(`${(bytes / 1000).toFixed(1)} kB in ${fileCount} files: ${page}`);
  }
  if (loads.some(isOver)) {
    console.log(
      `A first load may have ${bytesMax / 1000} kB (gzip) and ${filesMax} files (${servicesVisit.limits.files} with its deferred parts), and a part on demand ${partBytesMax / 1000} kB.`,
    );
    process.exitCode = 1;
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
