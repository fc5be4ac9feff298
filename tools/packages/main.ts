/**
 * Builds the part of a release that holds executables into `dist/packages`:
 *
 *     npm run build:packages -- [--platforms linux-x64,linux-arm64] [--out FOLDER]
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import description from "../../package.json" with { type: "json" };
import { clearOutput, writeChecksums, writePlatformFiles } from "./artifacts.ts";
import { parsePlatforms } from "./platforms.ts";

const root = join(import.meta.dirname, "../..");
const { values } = parseArgs({ options: { platforms: { type: "string" }, out: { type: "string" } } });
const platforms = parsePlatforms(values.platforms);
const out = resolve(values.out ?? join(root, "dist/packages"));

clearOutput(out);
await writePlatformFiles({ root, version: description.version, platforms, out });
console.log(`${writeChecksums(out)}in ${out}`);
