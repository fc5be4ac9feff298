/**
 * CLI entry point: finds the command, then prints help or runs it.
 *
 * Exit codes match Consul's: 127 for an unknown command, 0 for requested help, 1 for help after a usage error,
 * otherwise the command's own.
 */
import { trimEnvironment } from "../lib/environment.ts";
import { ProconsulError } from "../lib/errors.ts";
import { withoutUrlSecrets } from "../lib/text/secret-text.ts";
import { countChildArguments, splitCommandLine, type CommandLine } from "./command-line.ts";
import { installFlag, uninstallFlag } from "./completion/flags.ts";
import type { Command } from "./command.ts";
import { commandsByTask } from "./help/tasks.ts";
import type { CliHost, OutputSink } from "./host.ts";
import { loadCommand } from "./load-command.ts";
import { childrenOf, findEntry, isGroupName, lastWord } from "./registry.ts";
import type { RegistryEntry } from "./registry-entry.ts";
import { guardTerminal } from "./output/terminal.ts";

/** Renders a line for each entry, aligned with the `siblings`. */
function renderRows(entries: readonly RegistryEntry[], siblings = entries): string {
  const width = Math.max(0, ...siblings.map((entry) => lastWord(entry).length));
  return entries.map((entry) => `    ${lastWord(entry).padEnd(width)}    ${entry.synopsis}\n`).join("");
}

/** Has no blank line, at which a script that reads Consul's list would stop. */
function renderTasks(): string {
  const all = childrenOf("");
  const sections = Object.entries(commandsByTask).map(([task, names]) => {
    const entries = all.filter(({ name }) => names.includes(name));
    return `  ${task}:\n${renderRows(entries, all)}`;
  });
  return sections.join("");
}

/** Follows the list, where a short terminal still shows it. Scripts take lines indented by four for commands. */
function renderFirstSteps(program: string): string {
  return `  To start:
  $ ${program} agent -dev             Runs a trial agent, with a UI on port 8500
  $ ${program} cluster init           Sets up a secure cluster's first server

  When something is wrong:
  $ ${program} operator diagnose      Finds the cluster's problems and remedies
  $ ${program} health service NAME    Shows which instances fail, and why
  $ ${program} troubleshoot dns NAME  Explains why a name does not resolve
  $ ${program} activity               Lists what changed, and who changed it
  $ ${program} top                    Shows the heaviest callers
`;
}

/** Renders the list of top-level commands, with a trailing newline. */
function renderOverview(programName: string): string {
  const usage = `Usage: ${programName} [--version] [--help] <command> [<args>]`;
  const footer = `  Run "${programName} help <command>" for its examples and flags.`;
  return `${usage}\n\nAvailable commands are:\n${renderTasks()}\n${renderFirstSteps(programName)}\n${footer}\n`;
}

function renderPage(page: string, name: string): string {
  const children = childrenOf(name);
  return children.length === 0 ? `${page}\n` : `${page}\n\nSubcommands:\n${renderRows(children)}`;
}

/** Reports an unknown command. `list` follows unless there is better advice. */
async function reportUnknown(
  host: CliHost,
  typed: { readonly parent: string; readonly words: readonly string[] },
  list: string,
): Promise<void> {
  const { explainUnknown } = await import("./help/guessed-commands.ts");
  const { message, hasAdvice } = explainUnknown(host.programName, typed.parent, typed.words);
  host.stderr.write(hasAdvice ? `${message}\n` : `${message}\n\n${list}`);
}

/** Turns `help kv put` and `kv help put` into `-help kv put`. */
function withHelpFlag(argv: readonly string[]): readonly string[] {
  const at = argv.indexOf("help");
  const parent = argv.slice(0, at).join(" ");
  const isGroup = at === 0 || (at > 0 && isGroupName(parent));
  return isGroup ? ["-help", ...argv.toSpliced(at, 1)] : argv;
}

/**
 * Runs one command line and returns the exit code. `argv` excludes the program name. Rejects only on a bug; expected
 * failures are printed to stderr.
 */
export async function runCli(argv: readonly string[], given: CliHost): Promise<number> {
  // COMP_LINE means a completion request. Read it untrimmed: a trailing space is significant.
  const typed = given.env["COMP_LINE"] ?? "";
  const host: CliHost = {
    ...given,
    env: trimEnvironment(given.env),
    stdout: guardTerminal(given.stdout),
    stderr: guardTerminal(given.stderr),
  };
  const exitCode =
    typed === ""
      ? await runLine(argv, host)
      : await (await import("./completion/completion.ts")).printCompletions(host, typed);
  // Flush now: the caller may exit immediately.
  const lost = await host.flush();
  // Lost output fails a command, but not the agent, whose stdout is only a log.
  if (lost === undefined || exitCode !== 0 || argv[0] === "agent") return exitCode;
  host.stderr.write(`Error: ${lost}\n`);
  await host.flush();
  return 1;
}

function splitLine(argv: readonly string[]): CommandLine {
  return splitCommandLine(withHelpFlag(argv), (name) => findEntry(name) !== undefined);
}

async function runLine(argv: readonly string[], host: CliHost): Promise<number> {
  const line = splitLine(argv);
  if (line.versionWanted) return (await import("./commands/version.ts")).versionCommand.run([], host);
  if (line.name === "" && line.helpWanted) {
    host.stdout.write(renderOverview(host.programName));
    return 0;
  }

  if (line.name === "") {
    const wanted = (name: string): boolean =>
      line.strayFlags.some((flag) => flag.replace(/^--?/u, "") === name);
    const install = wanted(installFlag);
    const uninstall = wanted(uninstallFlag);
    if (install || uninstall) {
      const { changeCompletion } = await import("./completion/install.ts");
      return changeCompletion(host, { install, uninstall });
    }
  }

  const entry = findEntry(line.name);
  if (entry === undefined) {
    const overview = renderOverview(host.programName);
    if (line.name === "") host.stderr.write(overview);
    else await reportUnknown(host, { parent: "", words: [line.name, ...line.argv] }, overview);
    return 127;
  }

  const command = await loadCommand(entry, host);
  const page = (): string => renderPage(command.help(host.programName), entry.name);
  const childCount = command.page === undefined ? 0 : countChildArguments(command.page, line.argv);
  if (splitLine(argv.slice(0, argv.length - childCount)).helpWanted) {
    host.stdout.write(page());
    return 0;
  }

  if (line.strayFlags.length > 0) {
    host.stderr.write(
      `Invalid flags before the subcommand. If these flags are for\nthe subcommand, please put them after the subcommand.\n\n${page()}`,
    );
    return 1;
  }

  if (command.helpOnly) {
    const [word = "-"] = line.argv;
    if (word.startsWith("-")) host.stderr.write(page());
    else await reportUnknown(host, { parent: line.name, words: line.argv }, page());
    return 1;
  }

  return runCommand(command, line, host);
}

/** Watches stderr, since commands report their errors in several ways. */
async function runCommand(command: Command, { name, argv }: CommandLine, host: CliHost): Promise<number> {
  let lastError = "";
  const stderr: OutputSink = {
    ...(host.stderr.isTerminal === true && { isTerminal: true }),
    ...(host.stderr.relay && { relay: host.stderr.relay.bind(host.stderr) }),
    write: (data) => {
      lastError = typeof data === "string" ? data : "";
      host.stderr.write(data);
    },
  };

  let exitCode = 1;
  try {
    exitCode = await command.run(argv, { ...host, stderr });
  } catch (error) {
    // An unhandled `ProconsulError` still has a user-facing message; anything else is a bug.
    if (!(error instanceof ProconsulError)) throw error;
    stderr.write(`Error: ${withoutUrlSecrets(error.message)}\n`);
  }
  if (exitCode === 0) return 0;

  const hint = (await import("./help/no-leader.ts")).noLeaderHint(host.programName, name, lastError);
  if (hint !== undefined) host.stderr.write(`${hint}\n`);
  return exitCode;
}
