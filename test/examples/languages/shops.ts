/** Builds and starts the examples in Go, Python and Java, with the commands of their page. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { appendFileSync, closeSync, cpSync, mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { runCommand, type CommandResult } from "../../../tools/harness/cluster.ts";
import { freePortRun } from "../../../tools/harness/free-ports.ts";

export const root = join(import.meta.dirname, "../../..");
export const page = readFileSync(join(root, "docs/build/languages.md"), "utf8");

export type Language = "go" | "python" | "java";

/** Halves the CPU time of a short-lived JVM. */
const javaEnv = { JAVA_TOOL_OPTIONS: "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC" };

/** Java's linter is part of its build. */
const linters: Readonly<Record<Language, string>> = {
  go: 'gofmt -d . && test -z "$(gofmt -l .)" && go vet',
  python: ".venv/bin/pip install --group lint && .venv/bin/ruff check && .venv/bin/ruff format --diff",
  java: "true",
};

/** Returns a language's row of the page's table. */
export function rowOf(language: Language): Readonly<Record<"source" | "build" | "start", string>> {
  const row = new RegExp(
    String.raw`\(\.\./\.\./(examples/${language}/.+?)\) \|.+\| \x60(.+)\x60 \| \x60(.+) 8080\x60 \|`,
    "u",
  );
  const [, source, build, start] = row.exec(page) ?? [];
  if (source === undefined || build === undefined || start === undefined) {
    throw new Error(`the page has no row for ${language}`);
  }
  return { source, build, start };
}

/** Copies an example without its build output into `folder`, and builds and lints it there. */
export function buildShop(language: Language, folder: string): Promise<CommandResult> {
  const copy = join(folder, language);
  const filter = (path: string): boolean => ![".venv", "target"].includes(basename(path));
  cpSync(join(root, "examples", language), copy, { recursive: true, filter });

  const script = `cd "$0" && ${rowOf(language).build} && ${linters[language]}`;
  return runCommand("sh", ["-c", script, copy], javaEnv);
}

/** A running example. */
export interface Shop {
  readonly id: string;
  readonly port: number;
  /** Returns its lines of standard output, without its ID. */
  lines(): readonly string[];
  /** Waits until it has printed `line`. */
  prints(line: string): Promise<boolean>;
  isLeading(): boolean;
  /** Resolves with the exit code. */
  stop(signal: NodeJS.Signals): Promise<unknown>;
}

/** Examples that append to one file, which therefore has the true order of their lines. Disposing kills them. */
export class Shops implements Disposable {
  readonly #builds: string;
  readonly #folder = mkdtempSync(join(tmpdir(), "shops-"));
  readonly #output = join(this.#folder, "output");
  readonly #kills: (() => void)[] = [];
  #errors = "";

  /** `builds` is the folder of `buildShop`. */
  constructor(builds: string) {
    this.#builds = builds;
    appendFileSync(this.#output, "");
  }

  async start(
    language: Language,
    agent: { readonly url: string; readonly token: string },
    variables: Readonly<Record<string, string>> = {},
  ): Promise<Shop> {
    const port = await freePortRun(1);
    const id = `shop-${port}`;
    const output = openSync(this.#output, "a");
    const child = spawn("sh", ["-c", `exec ${rowOf(language).start} ${port}`], {
      cwd: join(this.#builds, language),
      // The token ends in a newline, as one from a file does.
      env: {
        ...process.env,
        ...javaEnv,
        ...variables,
        CONSUL_HTTP_ADDR: agent.url,
        CONSUL_HTTP_TOKEN: `${agent.token}\n`,
      },
      stdio: ["ignore", output, "pipe"],
    });
    closeSync(output);
    child.stderr?.on("data", (chunk) => (this.#errors += `${id}: ${String(chunk)}`));
    const exit = once(child, "close");
    this.#kills.push(() => void child.kill("SIGKILL"));

    const lines = (): readonly string[] =>
      this.#lines().flatMap((line) => (line.startsWith(`${id} `) ? [line.slice(id.length + 1)] : []));
    return {
      id,
      port,
      lines,
      prints: (line) => this.until(`${id} prints "${line}"`, () => lines().includes(line)),
      isLeading: () => lines().findLast((line) => line.endsWith("leading")) === "leading",
      stop: async (signal) => {
        child.kill(signal);
        return (await exit)[0] as unknown;
      },
    };
  }

  /** Like `until`, and shows the examples' output after a timeout. */
  until<T>(
    what: string,
    condition: () => Promise<T | undefined | false> | T | undefined | false,
  ): Promise<T> {
    const explain = (): string =>
      [...this.#lines().filter((line) => !line.endsWith(" working")), this.#errors].join("\n");
    return until(what, condition, { explain });
  }

  /** Returns the lines that show two leaders at once, or work outside of a term. */
  overlaps(): readonly string[] {
    let leader: string | undefined;
    return this.#lines().filter((line) => {
      const [, id, event] = /^(\S+) (leading|working|stopped leading)$/u.exec(line) ?? [];
      if (event === undefined) return false;

      const isOverlap = leader !== (event === "leading" ? undefined : id);
      leader = event === "stopped leading" ? undefined : id;
      return isOverlap;
    });
  }

  #lines(): readonly string[] {
    return readFileSync(this.#output, "utf8").split("\n");
  }

  [Symbol.dispose](): void {
    for (const kill of this.#kills) kill();
    rmSync(this.#folder, { recursive: true, force: true });
  }
}
