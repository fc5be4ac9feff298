/**
 * Compiles the native executable for arm64 under QEMU on an x86-64 host, and tests it there.
 *
 *     npm run test:arm64                     compiles into dist/native-arm64
 *     npm run test:arm64 -- --program FILE   an executable that is already built
 *     npm run test:arm64 -- idle             only the steps with these names
 *
 * `PROCONSUL_TEST_PROGRAM` selects the x86-64 half of the mixed cluster. The script starts this file with `emulate.sh`.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { packUi } from "../../build/pack-ui.ts";
import { program as hostProgram, programVariable } from "../../harness/program.ts";
import { fetchPlatform } from "../../packages/platforms.ts";

const elfMachineOffset = 18;
const elfMachineArm64 = 183;

const root = join(import.meta.dirname, "../../..");
const { values, positionals } = parseArgs({
  options: { program: { type: "string" } },
  allowPositionals: true,
});

const steps: Readonly<Record<string, readonly string[]>> = {
  replay: ["tools/compare/conversations/main.ts"],
  // Each server changes its architecture at each start, and keeps its data directory.
  mixed: ["tools/torture/main.ts", "--minutes", "2", "--faults", "kill,pause", "--other-build", hostProgram],
  idle: ["tools/native/arm64/idle.ts"],
};

async function compile(): Promise<string> {
  const { runtime } = await fetchPlatform("linux-arm64", { root, folder: join(root, "dist/build-tools") });
  const input = JSON.stringify({ agent: await packUi("agent"), sites: await packUi("sites") });
  const folder = join(root, "dist/native-arm64");

  console.log(`compiling into ${folder}, which takes 10 to 30 minutes of CPU time`);
  execFileSync(runtime, [join(import.meta.dirname, "compile.ts"), folder], {
    input,
    stdio: ["pipe", "inherit", "inherit"],
  });
  return join(folder, "proconsul");
}

const unknown = positionals.find((name) => !(name in steps));
if (unknown !== undefined) throw new Error(`no step ${unknown}; there are: ${Object.keys(steps).join(", ")}`);

const program = values.program === undefined ? await compile() : resolve(values.program);
// An executable for the host would pass every step.
if (readFileSync(program).readUInt16LE(elfMachineOffset) !== elfMachineArm64)
  throw new Error(`${program} is not an executable for arm64`);

const env = { ...process.env, [programVariable]: program };
const results = Object.entries(steps)
  .filter(([name]) => positionals.length === 0 || positionals.includes(name))
  .map(([name, argv]) => {
    console.log(`\n── ${name}`);
    const { status } = spawnSync(process.execPath, argv, { cwd: root, env, stdio: "inherit" });
    if (status !== 0) process.exitCode = 1;
    return `${status === 0 ? "ok  " : "FAIL"} ${name}`;
  });
console.log(`\n${results.join("\n")}`);
