/** Runs check scripts and watch handlers, each in its own process group. */
import type { CommandProbe, CommandResult } from "../../agent/checks/io.ts";
import { TailBuffer } from "../../lib/collections/tail-buffer.ts";
import { startProcess } from "../process/start-process.ts";
import { startTimer } from "../timer.ts";

/** Time to wait for more output after the exit of a program that has no timeout. */
const lastOutputMs = 1_000;

/**
 * Resolves when the program has exited and no process holds its output open. Rejects with `ChildError`.
 *
 * At the timeout it kills the program's process group and resolves at once: a process can hang in the kernel.
 */
export async function runCommand(probe: CommandProbe, signal: AbortSignal): Promise<CommandResult> {
  const { tree, exited, output } = await startProcess({
    argv: probe.argv,
    env: { ...process.env, ...probe.env },
    stdin: probe.stdin ?? "ignore",
    output: "merged",
  });

  const tail = new TailBuffer(probe.outputBytesMax);
  output.on("data", (chunk: Uint8Array) => tail.write(chunk));
  const drained = new Promise((resolve) => void output.on("error", resolve).on("close", resolve));

  return new Promise((resolve) => {
    const settle = (result: Omit<CommandResult, "output">): void => {
      timer?.[Symbol.dispose]();
      signal.removeEventListener("abort", stop);
      resolve({ ...result, output: tail.captured() });
    };
    const kill = (timedOut: boolean): void => {
      tree.kill();
      output.destroy();
      settle({ exitCode: undefined, timedOut, gone: exited.then(() => undefined) });
    };
    const stop = (): void => kill(false);

    let timer = probe.timeoutMs === undefined ? undefined : startTimer(probe.timeoutMs, () => kill(true));
    signal.addEventListener("abort", stop);
    if (signal.aborted) stop();

    void exited.then(async ({ code }) => {
      const done = (): void => settle({ exitCode: code ?? undefined, timedOut: false });
      // The output stays open for background processes, which would otherwise die of SIGPIPE.
      if (probe.timeoutMs === undefined) timer = startTimer(lastOutputMs, done);
      await drained;
      return done();
    });
  });
}
