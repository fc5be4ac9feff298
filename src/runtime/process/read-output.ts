/** Runs a program for its standard output. */
import { addAbortSignal } from "node:stream";
import { ChildError } from "../../lib/errors/child-error.ts";
import { startProcess, type ProcessSpec } from "./start-process.ts";

export interface OutputRequest extends Pick<ProcessSpec, "argv" | "env" | "tracksDescendants"> {
  readonly outputBytesMax: number;
  /** Kills the program's process group, or its tracked descendants. */
  readonly signal?: AbortSignal;
}

/** Rejects with `ChildError` unless the program exits with 0. The message omits the output: it may be secret. */
export async function readOutput(request: OutputRequest): Promise<string> {
  const { outputBytesMax, signal = new AbortController().signal, ...program } = request;
  const { tree, exited, output } = await startProcess({ ...program, stdin: "ignore", output: "stdout" });
  const kill = (): void => tree.kill();
  signal.addEventListener("abort", kill);
  try {
    const chunks: Uint8Array[] = [];
    let byteCount = 0;
    for await (const chunk of addAbortSignal(signal, output) as AsyncIterable<Uint8Array>) {
      byteCount += chunk.length;
      if (byteCount > outputBytesMax) throw new ChildError(`output exceeds ${outputBytesMax} bytes`);
      chunks.push(chunk);
    }
    const { code } = await exited;
    if (code === null) throw new ChildError("terminated by a signal");
    if (code !== 0) throw new ChildError(`exit status ${code}`, { cause: { code } });
    return Buffer.concat(chunks).toString();
  } catch (cause) {
    kill();
    throw signal.aborted ? new ChildError("canceled or timed out", { cause }) : cause;
  } finally {
    signal.removeEventListener("abort", kill);
  }
}
