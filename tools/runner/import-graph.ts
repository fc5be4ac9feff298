import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { codeFolders, filesBelow, isTypeScript } from "../check/source-files.ts";

/** The imports between the project's sources at run time. Paths are relative to the root. */
export class ImportGraph {
  readonly #texts = new Map<string, string>();
  readonly #importers = new Map<string, string[]>();

  constructor(root: string) {
    const [ts, tsx] = [new Bun.Transpiler({ loader: "ts" }), new Bun.Transpiler({ loader: "tsx" })];
    for (const path of codeFolders.flatMap((folder) => filesBelow(root, folder)).filter(isTypeScript)) {
      const text = readFileSync(join(root, path), "utf8").replace(/^#!.*/u, "");
      this.#texts.set(path, text);
      for (const { path: specifier } of (path.endsWith("x") ? tsx : ts).scanImports(text)) {
        if (!specifier.startsWith(".")) continue;
        const target = posix.join(posix.dirname(path), specifier);
        const importers = this.#importers.get(target) ?? [];
        importers.push(path);
        this.#importers.set(target, importers);
      }
    }
  }

  filesMatching(pattern: RegExp): readonly string[] {
    return [...this.#texts].filter(([, text]) => pattern.test(text)).map(([path]) => path);
  }

  /** Returns `paths` and the files that import them, directly or through other files that `follows` accepts. */
  dependentsOf(paths: readonly string[], follows = (_path: string): boolean => true): ReadonlySet<string> {
    const found = new Set(paths);
    for (const path of found)
      for (const importer of this.#importers.get(path) ?? []) if (follows(importer)) found.add(importer);
    return found;
  }
}
