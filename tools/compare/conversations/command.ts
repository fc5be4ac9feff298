/**
 * Runs the CLI in-process, since most commands finish faster than a process starts. `test/docs/manual.test.ts`
 * covers the real process.
 */
import { runCli } from "../../../src/cli/run.ts";
import { configTools } from "../../../src/main/config-tools.ts";
import { openCliHost } from "../../../src/runtime/cli/host.ts";
import { failure, inheritedEnv, type Answer, type CliCall, type Exchange } from "./exchange.ts";

/** Commands that spawn processes or run until a signal. */
const needProcess: ReadonlySet<string> = new Set(["agent", "debug", "exec", "lock", "monitor", "watch"]);

/** Reports whether `runInProcess` supports the command. */
export function canRunInProcess(args: readonly string[]): boolean {
  return !needProcess.has(args[0] ?? "");
}

const host = openCliHost({
  agent: { loadHelp: noAgent, run: noAgent },
  config: configTools,
  planSalvage: () => Promise.reject(new Error("a conversation opens no data directory")),
  openStoppedServer: () => Promise.reject(new Error("a conversation opens no data directory")),
  loadClusterSetup: noAgent,
  loadSnapshotTools: noAgent,
});

/** Serializes commands, because the working directory is per process. */
let before: Promise<unknown> = Promise.resolve();

/** Like `runCommand`, but in-process and not stoppable. */
export function runInProcess(call: CliCall): Exchange {
  const response = before.then(() => run(call)).catch(failure);
  before = response;
  return { answer: response, stop: () => undefined, output: () => "" };
}

async function run({ args, cwd, stdin, env }: CliCall): Promise<Answer> {
  const [stdout, stderr] = [new Output(), new Output()];
  const folder = process.cwd();
  process.chdir(cwd);
  try {
    const exit = await runCli(args, {
      ...host,
      env: { ...inheritedEnv(), ...env },
      stdout,
      stderr,
      flush: () => Promise.resolve(undefined),
      readStdin: () => Promise.resolve(Buffer.from(stdin)),
      screenWidth: () => undefined,
      screenHeight: () => undefined,
    });
    return { kind: "cli", exit, stdout: stdout.text(), stderr: stderr.text() };
  } finally {
    process.chdir(folder);
  }
}

function noAgent(): never {
  throw new Error("an agent needs a process");
}

class Output {
  readonly #pieces: Buffer[] = [];

  write(data: string | Uint8Array): void {
    this.#pieces.push(Buffer.from(data));
  }

  text(): string {
    return Buffer.concat(this.#pieces).toString();
  }
}
