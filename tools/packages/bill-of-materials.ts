/** Generates a CycloneDX software bill of materials (SBOM) with `npm sbom`, for vulnerability scanners. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import description from "../../package.json" with { type: "json" };
import { importsOf } from "../check/imports.ts";
import { filesBelow, isTestFile, isTypeScript } from "../check/source-files.ts";
import { digest } from "./formats/entry.ts";
import { runtimePackages } from "./platforms.ts";
import { runtimeComponents } from "./runtime-libraries.ts";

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

/** Identifies a build. `revision` is the commit, or empty if that is unknown. */
interface Release {
  readonly version: string;
  readonly revision: string;
}

/** Returns the SBOM without build and test tools. It is reproducible: it has no timestamp. */
export function billOfMaterials(root: string, release: Release): string {
  const argv = ["sbom", "--sbom-format", "cyclonedx", "--sbom-type", "application", "--package-lock-only"];
  const text = execFileSync("npm", argv, { cwd: root, encoding: "utf8", maxBuffer: 2 ** 26 });
  return `${JSON.stringify(onlyUsed(JSON.parse(text) as Bill, usedPackages(root), release), null, 2)}\n`;
}

/** Returns a name-based UUID (RFC 9562, version 5) in the URL namespace. */
function serialNumberOf({ version, revision }: Release): string {
  const namespace = Buffer.from("6ba7b8119dad11d180b400c04fd430c8", "hex");
  const name = Buffer.from(`pkg:generic/${description.name}@${version}?commit=${revision}`);
  const bytes = Buffer.from(digest("sha1", namespace, name), "hex").subarray(0, 16);
  bytes.writeUInt8((bytes.readUInt8(6) & 0x0f) | 0x50, 6);
  bytes.writeUInt8((bytes.readUInt8(8) & 0x3f) | 0x80, 8);
  return `urn:uuid:${bytes.toString("hex").replace(/^(.{8})(.{4})(.{4})(.{4})/u, "$1-$2-$3-$4-")}`;
}

/** Keeps the packages in `used` and their transitive dependencies, and adds the runtime's libraries. */
export function onlyUsed(bill: Bill, used: ReadonlySet<string>, release: Release): object {
  const { version } = release;
  const rootId = `${description.name}@${description.version}`;
  const names = new Map(bill.components.map((one) => [one["bom-ref"], one.name]));
  const isForOurPlatforms = (ref: string): boolean => {
    const name = names.get(ref) ?? "";
    return !name.startsWith("@oven/bun-") || runtimePackages.includes(name);
  };
  const needs = new Map(
    bill.dependencies.map(({ ref, dependsOn }) => [ref, dependsOn.filter(isForOurPlatforms)]),
  );

  const direct = (needs.get(rootId) ?? []).filter((ref) => used.has(names.get(ref) ?? ""));
  const shipped = new Set(direct);
  // Iteration also visits the entries added here.
  for (const ref of shipped) for (const next of needs.get(ref) ?? []) shipped.add(next);

  // The lockfile makes the running Bun that of the release.
  const libraries = runtimeComponents(process.versions);
  const linkedInto = (ref: string): readonly string[] =>
    names.get(ref) === "bun" ? libraries.map((one) => one["bom-ref"]) : [];

  return {
    bomFormat: "CycloneDX",
    specVersion: "1.5",
    serialNumber: serialNumberOf(release),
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
    components: [
      ...bill.components
        .filter((one) => shipped.has(one["bom-ref"]))
        .map((one) => ({ ...one, scope: "required", properties: [] })),
      ...libraries,
    ],
    dependencies: [
      { ref: rootId, dependsOn: direct },
      ...[...needs]
        .filter(([ref]) => shipped.has(ref))
        .map(([ref, dependsOn]) => ({ ref, dependsOn: [...dependsOn, ...linkedInto(ref)] })),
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
