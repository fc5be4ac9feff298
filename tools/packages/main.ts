/**
 * Builds the part of a release that holds executables into `dist/packages`:
 *
 *     npm run build:packages -- [--platforms linux-x64,linux-arm64 | --native] [--out FOLDER]
 */
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import description from "../../package.json" with { type: "json" };
import { clearOutput, writeChecksums, writePlatformFiles } from "./artifacts.ts";
import { nativePlatform, parsePlatforms } from "./platforms.ts";

const root = join(import.meta.dirname, "../..");
const { values } = parseArgs({
  options: { platforms: { type: "string" }, native: { type: "boolean" }, out: { type: "string" } },
});
const native = values.native === true ? {} : undefined;
if (native !== undefined && (values.platforms ?? nativePlatform()) !== nativePlatform()) {
  throw new Error(`--native cannot be cross-compiled: this host builds only for ${nativePlatform()}`);
}

const platforms = native === undefined ? parsePlatforms(values.platforms) : [nativePlatform()];
const out = resolve(values.out ?? join(root, "dist/packages"));

clearOutput(out);
await writePlatformFiles({ root, version: description.version, platforms, native, out });
console.log(`${writeChecksums(out)}in ${out}`);
