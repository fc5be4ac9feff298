/** Runs `-autocomplete-install`, then completes in real shells: bash and zsh on a terminal, fish with `complete -C`. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFileSync, spawn } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { builtApp } from "../support/builds.ts";
import { haveProgram } from "../../tools/harness/needs.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 180_000;

/** Install directory, with a name that every shell must quote. */
let tree = "";
let launcher = "";

beforeAll(async () => {
  tree = mkdtempSync(join(tmpdir(), "it's my tree "));
  launcher = join(tree, "bin/proconsul");
  cpSync(join(root, "bin"), join(tree, "bin"), { recursive: true });
  symlinkSync(join(root, "node_modules"), join(tree, "node_modules"));
  cpSync(await builtApp(), join(tree, "dist/app"), { recursive: true });
}, slowMs);

afterAll(() => rmSync(tree, { recursive: true, force: true }));

interface Home extends Disposable {
  readonly env: Readonly<Record<string, string>>;
}

/** Creates a home directory with completion installed for all three shells. */
function installedHome(): Home {
  const home = mkdtempSync(join(tmpdir(), "completion-"));
  for (const file of [".bashrc", ".zshrc"]) writeFileSync(join(home, file), "");
  mkdirSync(join(home, ".config/fish"), { recursive: true });
  const path = `${dirname(launcher)}:${process.env["PATH"] ?? ""}`;
  const env = { HOME: home, ZDOTDIR: home, XDG_CONFIG_HOME: "", PATH: path, TERM: "dumb" };
  execFileSync(launcher, ["-autocomplete-install"], { env });
  return { env, [Symbol.dispose]: () => rmSync(home, { recursive: true, force: true }) };
}

/** A shell on its own pseudo-terminal. */
class Terminal implements Disposable {
  readonly #child: ReturnType<typeof spawn>;
  #text = "";
  #changed: () => void = () => undefined;

  constructor(command: string, env: Readonly<Record<string, string>>) {
    this.#child = spawn("script", ["-qfec", command, "/dev/null"], { env: { ...env }, stdio: "pipe" });
    this.#child.stdout?.setEncoding("utf8").on("data", (piece: string) => {
      this.#text += piece;
      this.#changed();
    });
  }

  type(keys: string): void {
    this.#child.stdin?.write(keys);
  }

  /** Resolves when `pattern` has appeared since the last call. Relies on the test's timeout. */
  async until(pattern: RegExp): Promise<void> {
    for (;;) {
      const found = pattern.exec(this.#text);
      if (found !== null) {
        this.#text = this.#text.slice(found.index + found[0].length);
        return;
      }
      await new Promise<void>((resolve) => (this.#changed = resolve));
    }
  }

  [Symbol.dispose](): void {
    this.#child.kill("SIGKILL");
  }
}

const clearLine = "\x15";
const tab = "\t";

const hasTerminal = haveProgram("script", ["--version"]);

describe.each([
  { shell: "bash", command: "bash --noprofile -i" },
  { shell: "zsh", command: "zsh -i" },
])("in $shell", ({ shell, command }) => {
  const hasShell = haveProgram(shell, ["--version"]);

  test.skipIf(!hasTerminal || !hasShell)(
    "a tab completes",
    async () => {
      using home = installedHome();
      using terminal = new Terminal(command, home.env);
      terminal.type("echo rea''dy\n");
      await terminal.until(/\nready/u);
      terminal.type(`proconsul operator ra${tab}`);
      await terminal.until(/operator raft/u);
      terminal.type(`${clearLine}proconsul relo${tab}`);
      await terminal.until(/proconsul reload/u);
      terminal.type(`${clearLine}proconsul kv ${tab}${tab}`);
      // Shells list the words in columns.
      await terminal.until(/^(?=[^]*delete)(?=[^]*history)[^]*revert/u);
      terminal.type(`${clearLine}proconsul kv get -rec${tab}`);
      await terminal.until(/get -recurse/u);
    },
    slowMs,
  );
});

test.skipIf(!haveProgram("fish", ["--version"]))(
  "fish",
  () => {
    using home = installedHome();
    const words = (line: string): readonly string[] =>
      execFileSync("fish", ["-c", `complete -C '${line}'`], { env: home.env, encoding: "utf8" })
        .split("\n")
        .filter(Boolean);
    expect(words("proconsul operator ra")).toEqual(["raft"]);
    expect(words("proconsul kv ")).toEqual(
      "add delete export get history import keep locks purge put renew revert sync".split(" "),
    );
    expect(words("proconsul kv get -rec")).toEqual(["-recurse"]);
    expect(words("proconsul nosuch ")).toEqual([]);
  },
  slowMs,
);
