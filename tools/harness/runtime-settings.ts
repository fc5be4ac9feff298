/** Keeps benchmarks from measuring an agent that runs without its runtime settings. */
import { execFileSync } from "node:child_process";
import { readFileSync, readlinkSync } from "node:fs";
import { missingRuntimeSettings } from "../../src/runtime/host/runtime-settings.ts";

const accepted = new Set<number>();
/** Each executable runs once, so that the wait for it adds to no later measurement. */
const versionsByPath = new Map<string, string>();

/**
 * Throws if the process is a durable Proconsul agent that lacks its settings. An executable sets them by starting
 * itself again, which it skips if it has inherited open files. Call it once the agent responds.
 */
export function requireRuntimeSettings(pid: number): void {
  if (process.platform !== "linux" || accepted.has(pid)) return;

  const read = (name: string): string[] => readFileSync(`/proc/${pid}/${name}`, "utf8").split("\0");
  const [, command, ...flags] = read("cmdline");
  const environment = Object.fromEntries(
    read("environ").map((entry) => entry.split("=", 2)),
  ) as NodeJS.ProcessEnv;
  const isDurableAgent = command === "agent" && !flags.includes("-dev") && !flags.includes("--dev");

  if (isDurableAgent && missingRuntimeSettings(environment) !== undefined && isProconsul(pid)) {
    throw new Error(
      `the agent with the process ID ${pid} runs without its runtime settings, so its figures would mislead: ` +
        "if a wrapper starts it, close all descriptors above 2 there",
    );
  }
  accepted.add(pid);
}

function isProconsul(pid: number): boolean {
  const link = `/proc/${pid}/exe`;
  const path = readlinkSync(link);
  const version = versionsByPath.get(path) ?? execFileSync(link, ["version"], { encoding: "utf8" });
  versionsByPath.set(path, version);
  return version.includes("Proconsul");
}
