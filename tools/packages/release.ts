/**
 * Builds all files of a release into `dist/release`, and publishes nothing:
 *
 *     npm run release -- [--platforms linux-x64,linux-arm64] [--out FOLDER] [--tag v1.2.3]
 *                        [--native-program FILE | --no-native]
 *
 * `--tag` fails the build unless it names the version, and all sources are committed. A Linux host adds the files of
 * the native build, if its own platform is among those chosen. `--native-program` packages a tested executable instead
 * of compiling one, and `--no-native` withholds these files.
 */
import { readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import description from "../../package.json" with { type: "json" };
import { buildClient } from "../build/client.ts";
import { commitOf } from "../build/main.ts";
import { clearOutput, notesName, writeChecksums, writePlatformFiles, type Build } from "./artifacts.ts";
import { commitTimeS } from "./content.ts";
import { checkNativeProgram } from "./native-program.ts";
import { nativePlatform, parsePlatforms } from "./platforms.ts";
import { checkVersion, differenceFromCommit, releaseNotes } from "./release-notes.ts";
import { packChart, packNpmPackage } from "./tarballs.ts";

async function buildRelease({ native, ...build }: Build): Promise<void> {
  const { root, version, out } = build;
  const notes = releaseNotes(readFileSync(join(root, "CHANGELOG.md"), "utf8"), version);
  const timeS = commitTimeS(root);
  clearOutput(out);
  writeFileSync(join(out, notesName), notes);
  // Helm's own name for the file is that of the npm package.
  writeFileSync(join(out, `proconsul-chart-${version}.tgz`), packChart(root, timeS));

  console.error("building the npm packages");
  writeFileSync(join(out, `proconsul-${version}.tgz`), packNpmPackage(root, timeS));
  const client = join(root, "dist/client");
  await buildClient(client);
  writeFileSync(join(out, `proconsul-client-${version}.tgz`), packNpmPackage(client, timeS));

  await writePlatformFiles(build);
  if (native !== undefined) {
    await writePlatformFiles({ ...build, platforms: [nativePlatform()], native, variant: "native" });
  }
  console.log(`${writeChecksums(out)}in ${out}`);
}

const root = join(import.meta.dirname, "../..");
const { version } = description;
const { values } = parseArgs({
  options: {
    platforms: { type: "string" },
    out: { type: "string" },
    tag: { type: "string" },
    "native-program": { type: "string" },
    native: { type: "boolean", default: process.platform === "linux" },
  },
  allowNegative: true,
});

/** Returns the source of the native files, or `undefined` if the release has none. */
function selectNative(platforms: Build["platforms"]): Build["native"] {
  const hasNative = values.native && platforms.includes(nativePlatform());
  if (values["native-program"] === undefined) return hasNative ? {} : undefined;
  if (!hasNative)
    throw new Error("--native-program needs this Linux host's platform, and excludes --no-native");

  const program = resolve(values["native-program"]);
  checkNativeProgram(program, { version, ...commitOf(root) });
  return { program };
}

try {
  checkVersion(root, version, values.tag);
  const difference = differenceFromCommit(root);
  if (difference !== undefined) {
    const message = `${difference}, so the checksums may differ from a clean clone's`;
    if (values.tag !== undefined) throw new Error(message);
    console.error(`warning: ${message}`);
  }

  const platforms = parsePlatforms(values.platforms);
  const out = resolve(values.out ?? join(root, "dist/release"));
  await buildRelease({ root, version, platforms, out, native: selectNative(platforms) });
} catch (error) {
  // Only the runtime's own report shows the bundler's errors.
  if (!(error instanceof Error) || error instanceof AggregateError) throw error;
  console.error(`release: ${error.message}`);
  process.exitCode = 1;
}
