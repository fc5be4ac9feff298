/**
 * Pastes the commands of the start pages and runbooks into interactive shells. They must run as in a Bash script.
 * At its prompt, zsh has no comments, rejects a glob without a match and splits no variable. Both shells expand `!`.
 */
import { describe, expect, test } from "bun:test";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { filesBelow } from "../../tools/check/source-files.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { blocksOf, inlineCodeOf, stepsOfBlock } from "../support/manual/steps.ts";

const root = join(import.meta.dirname, "../..");
const timeoutMs = 30_000;
const pages = ["README.md", "CONTRIBUTING.md"].concat(
  filesBelow(root, "docs").filter((path) =>
    /\/(?:start\/.+|from-consul\/migration|operate\/(?:recovery|backups|upgrades|outages))\.md$/u.test(path),
  ),
);

const shells = {
  script: { program: "bash", argv: ["--norc"] },
  bash: { program: "bash", argv: ["--norc", "--noediting", "-i"] },
  zsh: { program: "zsh", argv: ["--no-rcs", "--no-zle", "--no-prompt-cr", "-i"] },
};

/**
 * Replaces every program with a stub that records its arguments and prints two words. Redirections stay real.
 * A stub reads all its input, unless that is the paste: a writer that dies of SIGPIPE makes Bash print an error.
 */
const setup = String.raw`PS1= PS2= PATH=/nonexistent; unset HISTFILE; : > calls; exec 9<&0
drain() { [ /dev/fd/0 -ef /dev/fd/9 ] || while read -r line; do :; done; }
stub() { drain; printf '%s\n' "$(printf '<%s>' "$@")" >> calls; echo one two 2> /dev/null; return 0; }
command_not_found_handle() { stub "$@"; }
command_not_found_handler() { stub "$@"; }
bin/proconsul() { stub proconsul "$@"; }
cd() { stub cd "$@"; }
kill() { stub kill "$@"; }
exec 2> errors`;

interface Outcome {
  /** Sorted, because pipelines and background jobs run in any order. */
  readonly calls: readonly string[];
  readonly errors: readonly string[];
}

async function paste(shell: keyof typeof shells, commands: string): Promise<Outcome> {
  const { program, argv } = shells[shell];
  const folder = mkdtempSync(join(tmpdir(), "proconsul-paste-"));
  const linesOf = (file: string): readonly string[] =>
    readFileSync(join(folder, file), "utf8").replaceAll(folder, "~").match(/.+/gu) ?? [];

  try {
    const child = spawn(program, argv, {
      cwd: folder,
      env: { PATH: process.env["PATH"], HOME: folder },
      stdio: ["pipe", "ignore", "ignore"],
      // An interactive shell would take over the terminal of the test run, and ignores SIGTERM.
      detached: true,
      killSignal: "SIGKILL",
      timeout: timeoutMs,
    });
    child.stdin.end(`${setup}\n${commands}\nwait; exec 2> /dev/null\n`);
    await once(child, "exit");

    const jobNotice = /^\[\d+\]/u;
    return {
      calls: linesOf("calls").toSorted(),
      errors: linesOf("errors").filter((line) => !jobNotice.test(line)),
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Returns the commands of a page's blocks, and then those in its sentences. */
function commandsOf(page: string): string {
  const text = readFileSync(join(root, page), "utf8");
  const steps = blocksOf(text).flatMap((block) => stepsOfBlock(page, block));
  const inline = inlineCodeOf(text).filter((code) =>
    /^(?:\w+=\S+ )?(?:sudo|(?:pro)?consul|p?npm|npx|yarn|node|curl|echo|tar|sha256sum|docker) /u.test(code),
  );
  return [...steps.map(({ command }) => command), ...inline].join("\n");
}

// The stubs need Bash 4, and macOS ships 3.2.
const isReady = haveProgram("bash", ["-c", "((BASH_VERSINFO >= 4))"]) && haveProgram("zsh", ["--version"]);

describe.skipIf(!isReady)("a paste", () => {
  test.each(pages.filter((page) => commandsOf(page) !== ""))(
    "of %s runs the same commands in bash and zsh",
    async (page) => {
      const commands = commandsOf(page);
      const { calls } = await paste("script", commands);
      expect(calls).not.toEqual([]);

      expect(await paste("bash", commands)).toEqual({ calls, errors: [] });
      expect(await paste("zsh", commands)).toEqual({ calls, errors: [] });
    },
    timeoutMs,
  );

  test.each(["script", "bash", "zsh"] as const)(
    "into %s completes a pipeline whose input exceeds the pipe's buffer",
    async (shell) => {
      const commands = "{ printf '%0100000d' 1; sync; } | tee file\nls";

      expect(await paste(shell, commands)).toEqual({ calls: ["<ls>", "<sync>", "<tee><file>"], errors: [] });
    },
    timeoutMs,
  );

  test.each([
    { shell: "zsh", command: "npm start # comment", calls: ["<npm><start><#><comment>"] },
    { shell: "zsh", command: "curl host/key?raw", calls: [] },
    { shell: "zsh", command: "ids=$(cat); rm $ids", calls: ["<cat>", "<rm><one two>"] },
    { shell: "zsh", command: 'curl -d "hello!world"', calls: [] },
    { shell: "bash", command: 'curl -d "hello!world"', calls: [] },
  ] as const)(
    "of $command into $shell differs from a script",
    async ({ shell, command, calls }) => {
      expect((await paste(shell, command)).calls).toEqual(calls);
      expect((await paste("script", command)).calls).not.toEqual(calls);
    },
    timeoutMs,
  );
});
