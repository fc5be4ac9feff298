import { expect, test } from "bun:test";
import { spawnSync } from "node:child_process";

const name = "BUN_ENABLE_CRASH_REPORTING";
const script = `
  import { cFunctions } from "./c-library.ts";
  import { disableCrashReports } from "./crash-reports.ts";
  disableCrashReports();
  const { getenv } = cFunctions({ getenv: { args: ["ptr"], returns: "cstring" } })();
  console.log(String(getenv(Buffer.from("${name}\\0"))));`;

test.each([
  [undefined, "0"],
  ["1", "1"],
])("with the operator's setting %p, the runtime finds %p", (given, found) => {
  const options = { cwd: import.meta.dirname, env: { [name]: given }, encoding: "utf8" } as const;
  expect(spawnSync(process.execPath, ["-e", script], options).stdout).toBe(`${found}\n`);
});
