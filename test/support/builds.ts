/** Build artifacts, for tests of the artifacts themselves. Reuses those of the test runner. */
import { join } from "node:path";
import { buildApp } from "../../tools/build/app.ts";
import { buildBundle, buildExecutable, type BuildOptions } from "../../tools/build/main.ts";
import { uiPlugin } from "../../tools/build/ui-plugin.ts";
import { programVariable } from "../../tools/harness/program.ts";

const root = join(import.meta.dirname, "../..");
const entry = join(root, "src/main.ts");
const executable = process.env[programVariable];

/** Returns the launcher's build directory, with a build of the current sources. */
export async function builtApp(): Promise<string> {
  const folder = join(root, "dist/app");
  if (executable === undefined) await buildApp({ root, entry, folder });
  return folder;
}

/** Returns the executable and the bundle, building them in `outFolder` if needed. */
export async function builtFiles(
  outFolder: string,
): Promise<{ readonly executable: string; readonly bundle: string }> {
  const options: BuildOptions = {
    entry,
    outFolder,
    revision: "",
    buildDate: "",
    ui: await uiPlugin({ quick: true }),
  };
  return { executable: executable ?? (await buildExecutable(options)), bundle: await buildBundle(options) };
}
