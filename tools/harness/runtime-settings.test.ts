import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { runtimeSettings } from "../../src/runtime/host/runtime-settings.ts";
import { haveLinux } from "./host-needs.ts";
import { LaunchedAgent } from "./launch.ts";
import { requireRuntimeSettings } from "./runtime-settings.ts";
import { enterShellProgram } from "./shell-program.ts";

const hasLinux = haveLinux();

test.if(hasLinux).each([
  { name: "Proconsul", flags: [], env: {}, isRefused: true },
  { name: "Proconsul", flags: [], env: runtimeSettings, isRefused: false },
  { name: "Proconsul", flags: ["-dev"], env: {}, isRefused: false },
  { name: "Proconsul", flags: ["--dev"], env: {}, isRefused: false },
  { name: "Consul", flags: [], env: {}, isRefused: false },
])("$name with the flags $flags is refused: $isRefused", async ({ name, flags, env, isRefused }) => {
  using program = enterShellProgram(name);
  await using agent = new LaunchedAgent([program.path, "agent", ...flags], { env });
  await agent.until("its output", async () => agent.output !== "");

  const measure = expect(() => requireRuntimeSettings(agent.pid));
  (isRefused ? measure : measure.not).toThrow(isRefused ? "without its runtime settings" : undefined);
});

test.if(hasLinux)("a peer's version is read once for all its agents", async () => {
  using program = enterShellProgram("Consul");
  for (let round = 0; round < 2; round += 1) {
    await using agent = new LaunchedAgent([program.path, "agent"]);
    await agent.until("its output", async () => agent.output !== "");
    requireRuntimeSettings(agent.pid);
  }
  expect(readFileSync("versions", "utf8")).toBe("Consul\n");
});
