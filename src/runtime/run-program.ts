/** Runs `proconsul exec` jobs on this node. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addAbortSignal } from "node:stream";
import type { RunProgram } from "../agent/remote-exec/remote-exec.ts";
import { terminate } from "../lib/async/terminate.ts";
import { errnoOf } from "../lib/errors.ts";
import { ChildError } from "../lib/errors/child-error.ts";
import { systemClock } from "./clock.ts";
import { startProcess } from "./process/start-process.ts";
import { userShell } from "../lib/shell.ts";
import { defaultShell, isWindows } from "./windows/system.ts";

const scriptMode = 0o700;

/** Exit codes of a POSIX shell for a program that it cannot start. */
const notFoundCode = 127;
const notExecutableCode = 126;

interface Job {
  readonly print: (bytes: Uint8Array) => Promise<void>;
  readonly cancel: AbortSignal;
  /** Kills each running job. */
  readonly killers: Set<() => void>;
}

/** Kills the running jobs when `stopped` resolves. */
export function programRunner(stopped?: Promise<unknown>): RunProgram {
  const killers = new Set<() => void>();
  void stopped?.then(() => {
    for (const kill of killers) kill();
  });
  return (program, print, cancel) => runProgram(program, { print, cancel, killers });
}

async function runToExit(argv: readonly string[], { print, cancel, killers }: Job): Promise<number> {
  const { tree, exited, output } = await startProcess({ argv, stdin: "ignore", output: "merged" });

  // A daemon outside the job's process group may hold the output open after the job was ended.
  const ended = new AbortController();
  let terminating: Promise<unknown> | undefined;
  const stop = (): void => {
    terminating = terminate(tree, { clock: systemClock }).then(() => ended.abort());
  };
  const kill = (): void => {
    tree.kill();
    ended.abort();
  };

  killers.add(kill);
  cancel.addEventListener("abort", stop);
  if (cancel.aborted) stop();

  try {
    for await (const chunk of addAbortSignal(ended.signal, output)) await print(chunk as Uint8Array);
    const { code } = await exited;
    return code === null || cancel.aborted || ended.signal.aborted ? -1 : code;
  } catch (error) {
    if (!ended.signal.aborted) throw error;
    return -1;
  } finally {
    cancel.removeEventListener("abort", stop);
    await terminating;
    killers.delete(kill);
  }
}

async function run(argv: readonly string[], job: Job): Promise<number> {
  try {
    return await runToExit(argv, job);
  } catch (error) {
    if (!(error instanceof ChildError)) throw error;
    await job.print(Buffer.from(`${error.message}\n`));
    return errnoOf(error.cause) === "ENOENT" ? notFoundCode : notExecutableCode;
  }
}

/** Command lines and scripts run in the user's shell. */
async function runProgram(program: Parameters<RunProgram>[0], job: Job): Promise<number> {
  const shell = userShell(process.env, defaultShell);
  switch (program.kind) {
    case "program":
      return run(program.argv, job);
    case "shell":
      return run([...shell, program.line], job);
    case "script": {
      const folder = await mkdtemp(join(tmpdir(), "rexec-"));
      try {
        const path = join(folder, isWindows ? "script.cmd" : "script");
        await writeFile(path, program.bytes, { mode: scriptMode });
        return await run(isWindows ? [path] : [...shell, path], job);
      } finally {
        await rm(folder, { recursive: true, force: true });
      }
    }
  }
}
