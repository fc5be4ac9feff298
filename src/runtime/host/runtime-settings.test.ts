import { expect, test } from "bun:test";
import { missingRuntimeSettings, runtimeSettings, unsetRuntimeSettings } from "./runtime-settings.ts";

test("removes the launcher's variables and their list from the environment", () => {
  const environment: NodeJS.ProcessEnv = {
    PATH: "/bin",
    BUN_JSC_useJIT: "1",
    OURS: "1",
    PROCONSUL_RUNTIME_SETTINGS: " OURS",
  };
  unsetRuntimeSettings(environment);
  expect(environment).toEqual({ PATH: "/bin", BUN_JSC_useJIT: "1" });
});

test("leaves other environments unchanged", () => {
  const environment: NodeJS.ProcessEnv = { PATH: "/bin" };
  unsetRuntimeSettings(environment);
  expect(environment).toEqual({ PATH: "/bin" });
});

test("adds only the settings that the operator has not made, and lists them for removal", () => {
  const given = { PATH: "/bin", UV_THREADPOOL_SIZE: "3" };
  const environment = { ...given, ...missingRuntimeSettings(given) };
  expect(environment).toMatchObject({ ...runtimeSettings, ...given });
  expect(missingRuntimeSettings(environment)).toBeUndefined();
  unsetRuntimeSettings(environment);
  expect(environment).toEqual(given);
});

test("adds nothing if the operator or a launcher has chosen the settings", () => {
  expect(missingRuntimeSettings(runtimeSettings)).toBeUndefined();
  expect(missingRuntimeSettings({ PROCONSUL_RUNTIME_SETTINGS: "" })).toBeUndefined();
});
