import { expect, test } from "bun:test";
import { noArgs } from "../agent-flags.ts";
import type { Config } from "../config.ts";
import { loadConfig } from "../load.ts";
import { leavesAtRestart } from "./leave.ts";
import { testHost } from "../testing/kit.ts";

function configOf(settings: object): Config {
  const file = { data_dir: "/data", bind_addr: "10.0.0.1", retry_join: ["a", "b"], ...settings };
  return loadConfig({ ...testHost({ "a.json": file }), args: { ...noArgs, configPaths: ["a.json"] } }).config;
}

test.each<[object, object | undefined, boolean]>([
  [{}, {}, false],
  [{}, undefined, false],
  [{}, { retry_join: ["b", "c"] }, false],
  [{}, { retry_join: ["c"] }, true],
  [{}, { node_name: "other" }, true],
  [{}, { bind_addr: "10.0.0.2" }, true],
  [{ leave_on_terminate: true }, {}, true],
  [{ skip_leave_on_interrupt: false }, {}, true],
  [{ leave_on_terminate: true, skip_leave_on_interrupt: true }, {}, false],
  [{ leave_on_terminate: false }, { node_name: "other" }, false],
  [{ server: true, skip_leave_on_interrupt: false }, {}, false],
])("a restart from %j to %j leaves: %p", async (before, after, leaves) => {
  expect(await leavesAtRestart(configOf(before), () => Promise.resolve(after && configOf(after)))).toBe(
    leaves,
  );
});
