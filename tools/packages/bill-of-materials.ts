/** Generates a CycloneDX software bill of materials (SBOM) with `npm sbom`, for vulnerability scanners. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { importsOf } from "../imports.ts";
import { filesBelow, isTestFile, isTypeScript } from "../source-files.ts";

/** The fields of npm's output that are used. */
export interface Bill {
  readonly metadata: { readonly component: object };
  readonly components: readonly Component[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

interface Component {
  readonly "bom-ref": string;
  readonly name: string;
}

/** Returns the SBOM without build and test tools. It is reproducible: no serial number and no timestamp. */
export function billOfMaterials(root: string, version: string): string {
  const argv = ["sbom", "--sbom-format", "cyclonedx", "--sbom-type", "application", "--package-lock-only"];
  const text = execFileSync("npm", argv, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 });
  return `${JSON.stringify(onlyUsed(JSON.parse(text) as Bill, usedPackages(root), version), null, 2)}\n`;
}

/** Keeps the packages in `used` and their transitive dependencies. */
export function onlyUsed(bill: Bill, used: ReadonlySet<string>, version: string): object {
  const needs = new Map(bill.dependencies.map(({ ref, dependsOn }) => [ref, dependsOn]));
  const rootId = `${description.name}@${description.version}`;
  const names = new Map(bill.components.map((one) => [one["bom-ref"], one.name]));
  const direct = (needs.get(rootId) ?? []).filter((ref) => used.has(names.get(ref) ?? ""));
  const cached = new Set(direct);
  // Iteration also visits the entries added here.
  for (const ref of cached) for (const next of needs.get(ref) ?? []) cached.add(next);
  return {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    version: 1,
    metadata: {
      // `properties` differ between versions of npm.
      component: {
        ...bill.metadata.component,
        "bom-ref": rootId,
        name: description.name,
        version,
        properties: [],
      },
    },
    components: bill.components
      .filter((one) => cached.has(one["bom-ref"]))
      .map((one) => ({ ...one, scope: "required", properties: [] })),
    dependencies: [
      { ref: rootId, dependsOn: direct },
      ...bill.dependencies.filter(({ ref }) => cached.has(ref)),
    ],
  };
}

/** Prefilter that spares parsing the files whose imports are all static and relative. */
const mayImportPackage = /\b(?:from|import) "[^.]|\b(?:import|require)\(/u;

/** Returns the packages that `src` imports, including the web UI, plus the runtime. */
export function usedPackages(
  root: string,
  isWanted: (path: string) => boolean = () => true,
): ReadonlySet<string> {
  const files = filesBelow(root, "src").filter(
    (path) => isTypeScript(path) && !isTestFile(path) && isWanted(path),
  );
  const imports = files.flatMap((path) => {
    const source = readFileSync(join(root, path), "utf8");
    return mayImportPackage.test(source) ? importsOf(path, source) : [];
  });
  const names = imports
    .filter(({ kind }) => kind !== "type")
    .map(({ specifier }) => /^(?:@[^/]+\/)?[^/]+/u.exec(specifier ?? "")?.[0] ?? "");
  return new Set(["bun", ...names]);
}
