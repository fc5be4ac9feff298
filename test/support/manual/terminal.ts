/** Interactive shell for tests. Exported variables and background jobs persist between commands. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { until } from "../../../src/runtime/testing/until.ts";

/** Output of a command, and whether all of its parts succeeded. */
export interface Outcome {
  readonly output: string;
  readonly isFine: boolean;
}

/** A background command. */
export interface Running {
  /** Returns the output so far. */
  output(): string;
  /** Sends SIGINT and resolves when the command has exited. */
  interrupt(): Promise<void>;
}

interface TerminalOptions {
  readonly folder: string;
  /** Directory for the commands' output, as the shell sees it. */
  readonly outputs: string;
  readonly env: Readonly<Record<string, string>>;
  /** Runs the shell in the chroot `root`, which the command prefix `enter` enters. */
  readonly chroot?: { readonly root: string; readonly enter: readonly string[] };
}

export class Terminal implements AsyncDisposable {
  readonly #shell: ChildProcess;
  readonly #outputs: string;
  readonly #root: string;
  readonly #gone: Promise<void>;
  /** Callbacks for the shell's status line of each command, by command number. */
  readonly #statusCallbacks = new Map<number, (word: string) => void>();
  #count = 0;

  constructor({ folder, outputs, env, chroot }: TerminalOptions) {
    this.#outputs = outputs;
    this.#root = chroot?.root ?? "/";
    mkdirSync(join(this.#root, outputs), { recursive: true });
    const [program, ...argv] = [...(chroot?.enter ?? []), "bash", "--norc", "--noprofile"];
    this.#shell = spawn(program, argv, {
      cwd: folder,
      env,
      stdio: ["pipe", "ignore", "ignore", "pipe"],
    });
    this.#gone = new Promise((resolve) => this.#shell.once("close", () => resolve()));
    const news = this.#shell.stdio[3];
    if (!(news instanceof Readable)) throw new Error("the shell has no third pipe");
    createInterface({ input: news }).on("line", (line) => {
      const [id = "", word = ""] = line.split(" ");
      this.#statusCallbacks.get(Number(id))?.(word);
    });
    // Job control gives each job a process group, so it can be interrupted with its children.
    this.#shell.stdin?.write("set -m; trap 'for job in $(jobs -p); do kill -KILL -- -$job; done' EXIT\n");
    this.#shell.stdin?.write("trap wrong=1 ERR\n");
  }

  /** Runs a command to completion. */
  async run(command: string): Promise<Outcome> {
    const { id, word } = this.#type((file, number) =>
      [`wrong=0; { ${command}`, `} >'${file}' 2>&1 </dev/null 3>&-; echo ${number} $wrong >&3`].join("\n"),
    );
    const wrong = await word;
    return { output: this.#output(id), isFine: wrong === "0" };
  }

  /** Starts a command in the background. */
  async start(command: string): Promise<Running> {
    const { id, word } = this.#type((file, number) =>
      [`{ ${command}`, `} >'${file}' 2>&1 </dev/null 3>&- & echo ${number} $! >&3`].join("\n"),
    );
    const group = -Number(await word);
    return {
      output: () => this.#output(id),
      interrupt: async () => {
        if (processExists(group)) process.kill(group, "SIGINT");
        await until("the end of a command", () => !processExists(group));
      },
    };
  }

  #type(script: (file: string, id: number) => string): {
    readonly id: number;
    readonly word: Promise<string>;
  } {
    const id = (this.#count += 1);
    const word = new Promise<string>((resolve) => this.#statusCallbacks.set(id, resolve));
    this.#shell.stdin?.write(`${script(this.#file(id), id)}\n`);
    return { id, word };
  }

  #file(id: number): string {
    return join(this.#outputs, `${id}.txt`);
  }

  #output(id: number): string {
    return readFileSync(join(this.#root, this.#file(id)), "utf8");
  }

  /** Kills the shell's jobs and waits for it to exit. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#shell.stdin?.end();
    await this.#gone;
  }
}

/** Reports whether a process, or any process of a group, exists. */
function processExists(id: number): boolean {
  try {
    return process.kill(id, 0);
  } catch {
    return false;
  }
}
