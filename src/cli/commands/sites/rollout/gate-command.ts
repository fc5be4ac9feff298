/** Runs the `-gate-command` of a roll-out, which asks the operator's own monitoring. */
import type { GateQuestion } from "../../../../client/sites/rollout/run.ts";
import type { CommandResult } from "../../../../client/sites/rollout/soak.ts";
import type { Site } from "../../../../client/sites/site.ts";
import { RequestTimeout } from "../../../../client/http/request-timeout.ts";
import { terminate } from "../../../../lib/async/terminate.ts";
import { ProconsulError } from "../../../../lib/errors.ts";
import { childArgv, exitError, unlessAborted } from "../../../child.ts";
import type { CliHost } from "../../../host.ts";

const timeoutMs = 30_000;

interface Asking extends GateQuestion {
  readonly line: string;
  readonly prefix: string;
  readonly signal: AbortSignal;
}

/** Exit status 0 is healthy, and 1 unhealthy. Any other end is no verdict, so a broken command reverts nothing. */
export async function askGateCommand(host: CliHost, asking: Asking): Promise<CommandResult> {
  const namesOf = (sites: readonly Site[]): string => sites.map(({ name }) => name).join(",");
  const env = {
    PROCONSUL_ROLLOUT_PREFIX: asking.prefix,
    PROCONSUL_ROLLOUT_WAVE: String(asking.wave),
    PROCONSUL_ROLLOUT_SITES: namesOf(asking.sites),
    PROCONSUL_ROLLOUT_CHANGED: namesOf(asking.changed),
  };

  using timeout = new RequestTimeout(host.clock, asking.signal, timeoutMs);
  try {
    const argv = childArgv(host, [asking.line], true);
    const child = await host.spawn({
      argv,
      env,
      stdin: { kind: "none" },
      hasOwnGroup: true,
      writesToStderr: true,
    });

    const end = await unlessAborted(child.ended, [timeout.signal]);
    if (end === undefined) {
      await terminate(child.tree, { clock: host.clock });
      return { status: "unknown", text: `it ran for over ${timeoutMs / 1000}s` };
    }

    const text = exitError(end);
    if (text === undefined) return { status: "healthy", text: "" };
    return { status: end.kind === "exit" && end.code === 1 ? "unhealthy" : "unknown", text };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    return { status: "unknown", text: error.message };
  }
}
