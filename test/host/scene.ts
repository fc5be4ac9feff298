/** The directory and the processes of one row of the host table. */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { listProcesses, readProcess, readVariable } from "../../src/runtime/process/process-table.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { program } from "../../tools/harness/program.ts";

export const isConsul = basename(program) === "consul";

export interface Row {
  readonly name: string;
  readonly needs?: "python" | "namespaces" | "terminal";
  observe(scene: Scene): Promise<unknown>;
  readonly want: unknown;
  /** Consul's result, if it differs, or `undefined` if it has none. `differences.md` gives the reason. */
  readonly consul?: unknown;
}

export interface Running {
  readonly child: ChildProcess;
  /** Resolves with the exit code, or the name of the fatal signal. */
  readonly exit: Promise<number | string | null>;
  output(): string;
  prints(text: string): Promise<unknown>;
  end(signal: NodeJS.Signals): Running["exit"];
}

export interface RunningAgent extends Running {
  readonly url: string;
  readonly dnsPort: number;
  /** Makes the agent log a line that contains `word`. */
  log(word: string): Promise<unknown>;
}

/** Marks the processes to kill at the end of a row. */
const sceneVariable = "HOST_TEST_SCENE";

/** Reports whether `condition` comes true. Some never do with Consul, so its wait is short. */
export function happens(condition: () => boolean | Promise<boolean>): Promise<boolean> {
  return until("", condition, { timeoutMs: isConsul ? 8_000 : 45_000 }).catch(() => false);
}

export class Scene implements Disposable {
  readonly folder = mkdtempSync(join(tmpdir(), "host-"));
  /** Address of the agent that all rows share. */
  readonly url: string;

  constructor(url: string) {
    this.url = url;
  }

  path(name: string): string {
    return join(this.folder, name);
  }

  read(name: string): string {
    return existsSync(this.path(name)) ? readFileSync(this.path(name), "utf8") : "";
  }

  write(name: string, text: string): void {
    writeFileSync(this.path(name), text, { mode: 0o755 });
  }

  /** Starts a program in a session of its own, without a terminal. */
  start(command: string, ...args: readonly string[]): Running {
    const env = {
      ...process.env,
      // Set by the test runner. Bun would then kill the descendants that the program forgets.
      BUN_FEATURE_FLAG_NO_ORPHANS: undefined,
      SHELL: "/bin/sh",
      CONSUL_HTTP_ADDR: this.url,
      [sceneVariable]: this.folder,
    };
    const child = spawn(command, args, { cwd: this.folder, env, detached: true });
    let text = "";
    for (const stream of [child.stdout, child.stderr])
      stream.on("data", (piece: Buffer) => (text += piece.toString()));
    const exit: Running["exit"] = new Promise(
      (resolve) => void child.on("exit", (code, signal) => resolve(code ?? signal)),
    );
    const output = (): string => text;
    return {
      child,
      exit,
      output,
      prints: (wanted) => until(wanted, () => text.includes(wanted), { timeoutMs: 60_000, explain: output }),
      end: (signal) => {
        child.kill(signal);
        return exit;
      },
    };
  }

  /** Starts a development agent without waiting for it. `wrapper` is a command that executes its arguments. */
  async launch(config: object, wrapper: readonly string[] = []): Promise<RunningAgent> {
    const http = await freePortRun(4);
    const ports = {
      http,
      dns: http + 1,
      server: http + 2,
      serf_lan: http + 3,
      serf_wan: -1,
      grpc: -1,
      grpc_tls: -1,
    };
    const base = { ports, pid_file: "pid", connect: { enabled: false } };
    this.write("agent.json", JSON.stringify({ ...base, ...config }));
    const url = `http://127.0.0.1:${http}`;
    return {
      ...this.start("env", ...wrapper, program, "agent", "-dev", "-config-file=agent.json"),
      url,
      dnsPort: ports.dns,
      log: async (word) =>
        (
          await fetch(`${url}/v1/kv/${word}`, { signal: AbortSignal.timeout(isConsul ? 2_000 : 60_000) })
        ).text(),
    };
  }

  async agent(config: object = {}, wrapper: readonly string[] = []): Promise<RunningAgent> {
    const agent = await this.launch(config, wrapper);
    await agent.prints("Synced node info");
    return agent;
  }

  /** Returns a wrapper that runs `setup` and then its command in new network and mount namespaces. */
  isolated(setup: string): readonly string[] {
    const hideHost = "mount -t tmpfs none /run; [ ! -e /dev/log ] || mount --bind /dev/null /dev/log";
    return ["unshare", "-rmn", "sh", "-ec", `ip link set lo up; ${hideHost}\n${setup}\nexec "$@"`, "sh"];
  }

  [Symbol.dispose](): void {
    const own = listProcesses().filter(({ pid }) => readVariable(pid, sceneVariable) === this.folder);
    Bun.spawnSync(["sh", "-c", `kill -KILL ${own.map(({ pid }) => pid).join(" ")}`]);
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

export function isRunning(pid: number | string): boolean {
  return readProcess(pid)?.isZombie === false;
}
