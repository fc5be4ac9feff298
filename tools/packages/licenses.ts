/** Collects the licenses of the third-party code that the builds bundle. `npm pack` runs it for `dist`. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { usedPackages } from "./bill-of-materials.ts";

export const licensesName = "THIRD-PARTY-LICENSES";

interface LockedPackage {
  readonly version: string;
  readonly license?: string;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
}

/** Further license files, relative to the root, of native code inside a package. */
const nativeLicenses: Readonly<Record<string, readonly string[]>> = {
  bun: ["bun.txt", "bun-libraries.txt", "LGPL-2.0.txt", "LGPL-2.1.txt"].map(
    (name) => `deploy/licenses/${name}`,
  ),
};

/** Sources whose leading comments are the only license notices of their package. Bundling removes them. */
const noticeSources: Readonly<Record<string, readonly string[]>> = {
  "@bufbuild/protobuf": ["dist/esm/wire/binary-encoding.js", "dist/esm/wire/varint.js"],
};

/** Returns one section for each package that `src` imports, for their dependencies, and for kr/text. */
export function thirdPartyLicenses(root: string): string {
  const read = (path: string): string => readFileSync(join(root, path), "utf8").trim();
  const { packages } = JSON.parse(read("package-lock.json")) as {
    readonly packages: Readonly<Record<string, LockedPackage>>;
  };
  const paths = new Set(
    [...usedPackages(root)].map((name) => `node_modules/${name}`).filter((path) => path in packages),
  );
  // Iteration also visits the entries added here.
  for (const path of paths) {
    const { dependencies = {}, peerDependencies = {} } = packages[path] ?? {};
    // An optional peer may be missing.
    const peers = Object.keys(peerDependencies).filter((name) => `node_modules/${name}` in packages);
    for (const name of [...Object.keys(dependencies), ...peers]) {
      const nested = `${path}/node_modules/${name}`;
      paths.add(nested in packages ? nested : `node_modules/${name}`);
    }
  }
  const sections = [...paths].toSorted().map((path) => {
    const name = path.replace(/^.*node_modules\//u, "");
    const licenseFiles = readdirSync(join(root, path)).filter((file) =>
      /^(?:licen[sc]e|copying|notice)/iu.test(file),
    );
    const files = [
      ...licenseFiles.toSorted().map((file) => `${path}/${file}`),
      ...(nativeLicenses[name] ?? []),
    ];
    const { version, license = "see below" } = packages[path] ?? { version: "" };
    return [
      `==== ${name} ${version} (${license})`,
      ...(files.length > 0 ? files.map(read) : noticesWithoutFile(join(root, path), name)),
    ].join("\n\n");
  });
  sections.push(`==== kr/text (MIT)\n\n${read("deploy/licenses/kr-text.txt")}`);
  return `Proconsul's builds bundle the following software.\n\n${sections.join("\n\n")}\n`;
}

/** Throws unless the package's notices are known, because most licenses require a copy with the code. */
function noticesWithoutFile(folder: string, name: string): readonly string[] {
  const sources = noticeSources[name];
  if (sources === undefined)
    throw new Error(`${name} has no license file: add the sources with its notices to noticeSources`);
  return sources.map((path) => leadingComment(readFileSync(join(folder, path), "utf8")));
}

function leadingComment(source: string): string {
  return (/^(?:\/\/.*\n)+/u.exec(source)?.[0] ?? "").replaceAll(/^\/\/ ?/gmu, "").trim();
}

/** Writes the file into `folder`, which is created if missing. */
export function writeLicenses(root: string, folder: string): void {
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, licensesName), thirdPartyLicenses(root));
}

if (import.meta.main) {
  const root = join(import.meta.dirname, "../..");
  writeLicenses(root, join(root, "dist"));
}
