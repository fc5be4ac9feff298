/** Steps that `npm run release` and `npm run build:packages` share. */
import { mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { commitOf } from "../build/main.ts";
import { uiPlugin } from "../build/ui-plugin.ts";
import { billOfMaterials } from "./bill-of-materials.ts";
import { commitTimeS, writeExecutable, writeTexts, type Sources } from "./content.ts";
import { digest } from "./formats/entry.ts";
import { licensesName } from "./licenses.ts";
import { makePackage } from "./linux-packages.ts";
import { packageArchOf, type PlatformName } from "./platforms.ts";
import { packFiles } from "./tarballs.ts";

const checksumsName = "SHA256SUMS";
export const notesName = "RELEASE-NOTES.md";

export interface Build extends Pick<Sources, "native"> {
  /** Repository root. */
  readonly root: string;
  readonly version: string;
  readonly platforms: readonly PlatformName[];
  /** Tells the .deb and the .rpm from those of the JIT build. */
  readonly variant?: "native";
  /** Output directory. */
  readonly out: string;
}

/** Creates the output directory, or deletes an earlier build in it. Throws if it holds anything else. */
export function clearOutput(out: string): void {
  mkdirSync(out, { recursive: true });
  const names = readdirSync(out);
  const artifact = /^proconsul[-_].*\.(?:tar\.gz|tgz|deb|rpm|cdx\.json)$/u;
  const other = names.find((name) => !artifact.test(name) && name !== checksumsName && name !== notesName);
  if (other !== undefined) throw new Error(`${out} holds ${other}, which is not part of a release`);
  for (const name of names) rmSync(join(out, name));
}

/** Writes an archive per platform, .deb and .rpm packages for Linux, and their SBOM. */
export async function writePlatformFiles(build: Build): Promise<void> {
  const { root, version, platforms, native, variant, out } = build;
  const sources = {
    root,
    version,
    cacheFolder: join(root, "dist/build-tools"),
    ui: await uiPlugin(),
    native,
  };
  const suffix = native === undefined ? "" : "-native";
  const timeS = commitTimeS(root);

  // Inside the repository, so that the build resolves its packages.
  mkdirSync(join(root, "dist"), { recursive: true });
  const content = mkdtempSync(join(root, "dist/.packages-"));
  try {
    await writeTexts(sources, content);
    for (const name of platforms) {
      console.error(`building for ${name}${suffix}`);
      const executable = await writeExecutable(sources, content, name);
      const paths = ["LICENSE", "NOTICE", licensesName, basename(executable)];
      writeFileSync(
        join(out, `proconsul-${version}-${name}${suffix}.tar.gz`),
        packFiles({ folder: content, paths, timeS }),
      );

      const arch = packageArchOf(name);
      if (arch === undefined) continue;
      for (const packager of ["deb", "rpm"] as const)
        makePackage(packager, { root, content, version, variant, arch, timeS, target: out });
    }
  } finally {
    rmSync(content, { recursive: true, force: true });
  }

  writeFileSync(
    join(out, `proconsul-${version}.cdx.json`),
    billOfMaterials(root, { version, ...commitOf(root) }),
  );
}

/** Writes the checksums of all files in the format of `sha256sum`, and returns them. */
export function writeChecksums(out: string): string {
  const sums = readdirSync(out)
    .toSorted()
    .map((name) => `${digest("sha256", readFileSync(join(out, name)))}  ${name}\n`)
    .join("");
  writeFileSync(join(out, checksumsName), sums);
  return sums;
}
