/**
 * Builds the native executable, and tests the executable itself, since its compiler is experimental.
 *
 *     npm run test:native                     with all hardening, and then as shipped
 *     npm run test:native -- --program FILE   an executable that is already built
 *     npm run test:native -- torture          only the steps with these names
 *
 * Needs root, Go and the other programs that `.ci/run` installs.
 */
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { buildExecutable, buildNative } from "../build/main.ts";
import { allHardening, shippedHardening } from "../build/native/options.ts";
import { uiPlugin } from "../build/ui-plugin.ts";
import { nativeVariable, programVariable } from "../harness/program.ts";

const root = join(import.meta.dirname, "../..");
const { values, positionals } = parseArgs({
  options: { program: { type: "string" }, histories: { type: "string", default: "200" } },
  allowPositionals: true,
});

const folder = mkdtempSync(join(tmpdir(), "native-"));
process.on("exit", () => rmSync(folder, { recursive: true, force: true }));
const jitBuild = join(folder, "proconsul");

const torture = "tools/torture/main.ts";
const steps: Readonly<Record<string, readonly string[]>> = {
  // Includes the conformance replay, the data formats, the bad inputs and the oldest host.
  tests: ["tools/runner/main.ts", "--program"],
  porcupine: [torture, "--porcupine", "on", "--histories", values.histories],
  torture: [torture, "--minutes", "2", "--agent", "on", "--acls", "on", "--other-build", jitBuild],
};

/** Returns one line per step. */
function runSteps(label: string, program: string): readonly string[] {
  const env = { ...process.env, CI: "true", [programVariable]: program, [nativeVariable]: program };
  const chosen = Object.entries(steps).filter(
    ([name]) => positionals.length === 0 || positionals.includes(name),
  );

  return chosen.map(([name, argv]) => {
    console.log(`\n── ${name}, ${label}`);
    const { status } = spawnSync(process.execPath, argv, { cwd: root, env, stdio: "inherit" });
    if (status !== 0) process.exitCode = 1;
    return `${status === 0 ? "ok  " : "FAIL"} ${name}, ${label}`;
  });
}

const unknown = positionals.find((name) => !(name in steps));
if (unknown !== undefined) throw new Error(`no step ${unknown}; there are: ${Object.keys(steps).join(", ")}`);

const options = { entry: join(root, "src/main.ts"), revision: "", buildDate: "", ui: await uiPlugin() };
await buildExecutable({ ...options, outFolder: folder });

const results: string[] = [];
if (values.program === undefined) {
  for (const [label, hardening] of Object.entries({ hardened: allHardening, shipped: shippedHardening })) {
    results.push(
      ...runSteps(label, await buildNative({ ...options, outFolder: join(folder, label) }, hardening)),
    );
  }
} else {
  results.push(...runSteps(values.program, resolve(values.program)));
}
console.log(`\n${results.join("\n")}`);
