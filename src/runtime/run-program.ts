/** Runs `proconsul exec` jobs on this node. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RunProgram } from "../agent/remote-exec/remote-exec.ts";
import { errnoOf } from "../lib/errors.ts";
import { ChildError } from "../lib/errors/child-error.ts";
import { startProcess } from "./process/start-process.ts";

const scriptMode = 0o700;

/** Exit codes of a POSIX shell for a program that it cannot start. */
const notFoundCode = 127;
const notExecutableCode = 126;

async function run(argv: readonly string[], print: (bytes: Uint8Array) => Promise<void>): Promise<number> {
  try {
    const { exited, output } = await startProcess({ argv, stdin: "ignore", output: "merged" });
    for await (const chunk of output) await print(chunk as Uint8Array);
    return (await exited).code ?? -1;
  } catch (error) {
    if (!(error instanceof ChildError)) throw error;
    await print(Buffer.from(`${error.message}\n`));
    return errnoOf(error.cause) === "ENOENT" ? notFoundCode : notExecutableCode;
  }
}

/** Command lines and scripts run in the user's shell. */
export const runProgram: RunProgram = async (program, print) => {
  const userShell = process.env["SHELL"] ?? "";
  const shell = userShell === "" ? "/bin/sh" : userShell;
  switch (program.kind) {
    case "program":
      return run(program.argv, print);
    case "shell":
      return run([shell, "-c", program.line], print);
    case "script": {
      const folder = await mkdtemp(join(tmpdir(), "rexec-"));
      try {
        const path = join(folder, "script");
        await writeFile(path, program.bytes, { mode: scriptMode });
        return await run([shell, "-c", path], print);
      } finally {
        await rm(folder, { recursive: true, force: true });
      }
    }
  }
};
