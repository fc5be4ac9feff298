import type { AgentArgs } from "../../config/agent-flags.ts";
import { findSources } from "../../config/sources.ts";
import { preloadConfig } from "../config-host.ts";

/** Returns the log fields of a failed start, with the remedy for an address that the machine has lost. */
export async function describeStartFailure(args: AgentArgs, error: string): Promise<Record<string, string>> {
  if (!error.includes("cannot assign requested address")) return { error };
  const { lostAddressAdvice } = await import("./file-findings.ts");
  const { sources } = findSources(await preloadConfig(args), args.configPaths, args.configFormat);
  const advice = lostAddressAdvice(sources, error);
  return advice === undefined ? { error } : { error, suggested_action: advice };
}
