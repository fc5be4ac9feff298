/** Runs the command of a row in this process, against the client agent of dc1. */
import { splitCommandLine } from "../../../src/cli/command-line.ts";
import { findEntry } from "../../../src/cli/registry.ts";
import { runCli } from "../../../src/cli/run.ts";
import { configTools } from "../../../src/main/config-tools.ts";
import { openCliHost } from "../../../src/runtime/cli/host.ts";
import type { Row, World } from "../rows.ts";

export interface CommandRow extends Row {
  /** Words separated by spaces. `ID` is the seed's result, `DIR` a temporary directory, and `AGENT` the agent's URL. */
  readonly run: string;
  /** Commands that run after the seed, and whose changes are not compared. */
  readonly before?: readonly string[];
  /** Files in `DIR`, with the same placeholders. Objects are written as JSON. */
  readonly files?: Readonly<Record<string, string | object>>;
  /** Part of the error message of a command that must fail. */
  readonly error?: string;
  /** Part of standard error. Without it or `error`, the command must write nothing there. */
  readonly warning?: string;
}

/** The flags that name the target. */
export const there = "-datacenter=dc2 -namespace=team";

const unused = (): Promise<never> => Promise.reject(new Error("no row needs this"));
const host = openCliHost({
  agent: { loadHelp: unused, run: unused },
  config: configTools,
  planSalvage: unused,
  openStoppedServer: unused,
  loadClusterSetup: unused,
  loadSnapshotTools: async () => (await import("../../../src/main/snapshot-tools.ts")).snapshotTools,
});

export function commandOf({ run }: CommandRow): string {
  return splitCommandLine(run.split(" "), (words) => findEntry(words) !== undefined).name;
}

export async function runCommand(
  world: World,
  argv: readonly string[],
): Promise<{ exit: number; stderr: string }> {
  let stderr = "";
  const exit = await runCli(argv, {
    ...host,
    env: { CONSUL_HTTP_ADDR: world.url("dc1"), CONSUL_HTTP_TOKEN: world.token },
    stdout: { isTerminal: false, write: () => undefined },
    stderr: { isTerminal: false, write: (data) => void (stderr += Buffer.from(data).toString()) },
    screenWidth: () => undefined,
  });
  return { exit, stderr };
}
