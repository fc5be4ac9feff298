/**
 * Builds all release artifacts into `dist/packages`:
 *
 *     npm run build:packages -- [--platforms linux-x64,linux-arm64] [--out FOLDER]
 *
 * Writes an archive per platform, .deb and .rpm packages for Linux, an SBOM and checksums. Builds are reproducible.
 */
import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { gzipSync } from "node:zlib";
import description from "../../package.json" with { type: "json" };
import { billOfMaterials } from "./bill-of-materials.ts";
import { uiPlugin } from "../ui-plugin.ts";
import { commitTimeS, writeExecutable, writeTexts } from "./content.ts";
import { licensesName } from "./licenses.ts";
import { findNfpm, makePackage } from "./nfpm.ts";
import { isPlatform, packageArchOf, platformNames, type PlatformName } from "./platforms.ts";

const root = join(import.meta.dirname, "../..");
const { version } = description;

async function buildRelease(wanted: readonly PlatformName[], out: string): Promise<void> {
  const sources = { root, version, cacheFolder: join(root, "dist/build-tools"), ui: await uiPlugin() };
  const timeS = commitTimeS(root);
  rmSync(out, { recursive: true, force: true });
  mkdirSync(out, { recursive: true });
  // Inside the repository, so that the build resolves its packages.
  mkdirSync(join(root, "dist"), { recursive: true });
  const content = mkdtempSync(join(root, "dist/.packages-"));
  try {
    await writeTexts(sources, content);
    for (const name of wanted) {
      await writeExecutable(sources, content, name);
      writeFileSync(join(out, `proconsul-${version}-${name}.tar.gz`), archive(content, timeS));
      const arch = packageArchOf(name);
      if (arch === undefined) continue;
      const request = { root, content, version, arch, timeS, target: out };
      for (const packager of ["deb", "rpm"] as const) {
        makePackage(findNfpm(sources.cacheFolder), packager, request);
      }
    }
  } finally {
    rmSync(content, { recursive: true, force: true });
  }
  writeFileSync(join(out, `proconsul-${version}.cdx.json`), billOfMaterials(root, version));
  const sums = readdirSync(out)
    .toSorted()
    .map(
      (name) =>
        `${createHash("sha256")
          .update(readFileSync(join(out, name)))
          .digest("hex")}  ${name}\n`,
    )
    .join("");
  writeFileSync(join(out, "SHA256SUMS"), sums);
  console.log(`${sums}in ${out}`);
}

/** Returns a tar.gz of the executable and its license. */
function archive(folder: string, timeS: number): Uint8Array {
  const alike = ["--format=ustar", "--owner=0", "--group=0", "--numeric-owner", `--mtime=@${timeS}`];
  const argv = [
    "-c",
    ...alike,
    "--mode=u=rwX,go=rX",
    "-C",
    folder,
    "LICENSE",
    "NOTICE",
    licensesName,
    "proconsul",
  ];
  return gzipSync(execFileSync("tar", argv, { maxBuffer: 2 ** 30 }));
}

const { values } = parseArgs({
  options: {
    platforms: { type: "string", default: platformNames.join(",") },
    out: { type: "string", default: join(root, "dist/packages") },
  },
});
const wanted = values.platforms.split(",").map((name) => {
  if (!isPlatform(name)) throw new Error(`unknown platform "${name}"; there are ${platformNames.join(", ")}`);
  return name;
});
await buildRelease(wanted, resolve(values.out));
