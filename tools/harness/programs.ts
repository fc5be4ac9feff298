/** Helpers for running third-party programs against Proconsul. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";

/** Runs a command and returns its stdout. Rejects with all its output on a nonzero exit code. */
export function run(program: string, argv: readonly string[], input = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, argv, { stdio: ["pipe", "pipe", "pipe"] });
    let [output, errors] = ["", ""];
    child.stdout.on("data", (piece: Buffer) => void (output += piece.toString()));
    child.stderr.on("data", (piece: Buffer) => void (errors += piece.toString()));
    child.on("error", reject);
    child.on("close", (code) => {
      if (code === 0) resolve(output);
      else reject(new Error(`${program} ended with code ${code}:\n${output}${errors}`));
    });
    child.stdin.end(input);
  });
}

/** A process that runs until disposed. */
export class Daemon implements AsyncDisposable {
  readonly folder: string;
  readonly #child: ChildProcess;
  output = "";

  /** `argv` receives the daemon's temporary directory. */
  constructor(program: string, argv: (folder: string) => readonly string[]) {
    this.folder = mkdtempSync(join(tmpdir(), "third-party-"));
    this.#child = spawn(program, argv(this.folder), { stdio: ["ignore", "pipe", "pipe"] });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream?.on("data", (piece: Buffer) => void (this.output += piece.toString()));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (this.#child.exitCode === null && this.#child.signalCode === null) {
      const gone = new Promise((resolve) => this.#child.once("exit", resolve));
      this.#child.kill("SIGKILL");
      await gone;
    }
    rmSync(this.folder, { recursive: true, force: true });
  }
}

const untilMs = 60_000;

/** Polls until the result satisfies `predicate` and returns it. Rejects with the last result after `forMs`. */
export async function eventually<T>(
  send: () => Promise<T>,
  predicate: (response: T) => boolean,
  forMs: number = untilMs,
): Promise<T> {
  let last: unknown;
  const condition = async (): Promise<{ readonly response: T } | false> => {
    const response = (last = await send());
    return predicate(response) && { response };
  };
  const explain = (): string => `the last response was ${String(last)}`;
  return (await until("the expected response", condition, { timeoutMs: forMs, explain })).response;
}
