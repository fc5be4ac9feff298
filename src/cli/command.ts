/**
 * Declarative command definitions: usage, description, flags and handler. Help, usage errors and flag validation derive
 * from them.
 */
import { unreachable } from "../lib/assert.ts";
import { ProconsulError } from "../lib/errors.ts";
import { FlagError, UnknownFlagError } from "../lib/go/flags.ts";
import { renderFlagUsage } from "../lib/go/flag-help.ts";
import { argumentHint } from "../lib/go/flag-hints.ts";
import { readFlags, type FlagTable, type FlagValues, type ReadFlags } from "../lib/go/flag-table.ts";
import { withoutUrlSecrets } from "../lib/text/secret-text.ts";
import { renderTable } from "./output/columns.ts";
import type { CliHost, InterruptSignal } from "./host.ts";
import { inlineFor } from "./output/terminal.ts";
import { renderHelp, type HelpPage } from "../lib/go/help-page.ts";
import { noAgentHint } from "./help/no-agent.ts";
import { flagAdvice } from "./help/guessed-flags.ts";
import { countChildArguments, findDroppedOption, type CommandSyntax } from "./command-line.ts";

/** Fails a command: prints `message` to stderr and exits with `exitCode`. */
export class CommandFailure extends ProconsulError {
  readonly code = "command";
  readonly exitCode: number;
  /** Stream that gets the help page after the message; no help if absent. */
  readonly helpTo: "stdout" | "stderr" | undefined;
  /** The signal that interrupted the command. */
  readonly endedBy: InterruptSignal | undefined;

  constructor(
    message: string,
    options: {
      readonly helpTo?: "stdout" | "stderr";
      readonly exitCode?: number;
      readonly endedBy?: InterruptSignal | undefined;
    } = {},
  ) {
    super(message);
    this.exitCode = options.exitCode ?? 1;
    this.helpTo = options.helpTo;
    this.endedBy = options.endedBy;
  }
}

/** Context passed to a running command. */
export interface CommandContext<Table extends FlagTable = FlagTable> {
  readonly host: CliHost;
  readonly flags: FlagValues<Table>;
  /** Reports whether the command line has the flag, even with its default value. */
  readonly isGiven: (name: string) => boolean;
  /** Positional arguments. */
  readonly args: readonly string[];
  /** Writes a line to stdout. */
  out(line: string): void;
  /** Writes a line to stderr. */
  err(line: string): void;
  /** Escapes a name for stdout. On a terminal, newlines and tabs are escaped too. */
  readonly inline: (text: string) => string;
  /** Prints rows in columns; each cell goes through `inline`. */
  readonly table: (rows: readonly (readonly string[])[]) => void;
  /** Registers a cleanup that runs when the command ends, whatever the outcome. Last in, first out. */
  defer(fn: () => void): void;
}

/** The declarations of a command. */
interface CommandPage extends HelpPage, CommandSyntax {
  /**
   * The most that any use of the command changes. "cluster" includes an agent, its data and its host's network, and
   * "files" means only local output files. A command that writes refuses a line with a dropped option.
   */
  readonly writes: "cluster" | "files" | "nothing";
}

/** Input of `defineCommand`. */
export interface CommandDefinition<Table extends FlagTable> extends CommandPage {
  readonly flags: Table;
  /** Builds an extra line printed after the usage on a flag error. */
  readonly flagErrorLine?: (message: string) => string;
  /** Returns the exit code. Rejects with `CommandFailure`. */
  readonly run: (context: CommandContext<Table>) => Promise<number>;
}

/** A command, ready to run. */
export interface Command {
  /** True for a group that only has subcommands. */
  readonly helpOnly: boolean;
  /** Source of the help; absent for the agent, whose help the composition root provides. */
  readonly page?: CommandPage;
  /** Returns the help page without a trailing newline. */
  help(programName: string): string;
  /** Runs with the arguments after the command name. Returns the exit code. */
  run(argv: readonly string[], host: CliHost): Promise<number>;
}

function ignoredWarning(count: number, hint: string | undefined): string {
  const words = count === 1 ? "word was" : `${count} words were`;
  const warning = `Warning: the last ${words} ignored: this command takes only options.`;
  return hint === undefined ? warning : `${warning}\n${hint}`;
}

function readCommandLine<Table extends FlagTable>(
  { flags, hasTrailingFlags, childAt }: CommandDefinition<Table>,
  argv: readonly string[],
): ReadFlags<Table> {
  const read = readFlags(flags, argv);
  if (childAt !== undefined && read.rest[childAt] === "--") {
    return { ...read, rest: read.rest.toSpliced(childAt, 1) };
  }

  if (hasTrailingFlags !== true || read.rest.length < 2) return read;
  const again = readFlags(flags, argv.toSpliced(-read.rest.length, 1));
  return { ...again, rest: [...read.rest.slice(0, 1), ...again.rest] };
}

/** Returns the error for a dropped option, and its likely cause. Repeats no value, which may be a secret. */
function refuseDropped(
  syntax: CommandSyntax,
  argv: readonly string[],
  read: ReadFlags<FlagTable>,
): string | undefined {
  const dropped = findDroppedOption(syntax, { ...read, argv });
  if (dropped === undefined) return undefined;

  const hint = argumentHint({ table: syntax.flags, argv, rest: read.rest }) ?? dropped;
  const error = "Error: an option would be ignored, so nothing was changed.";
  const advice = "This command takes only options. Quote a value that has spaces.";
  const lines = [error, ...(syntax.ignoresArguments === true ? [advice] : []), hint];
  if (syntax.storesArgument === true && read.rest.length === 2) {
    lines.push('To store it as data, put "--" before the first argument.');
  }
  return lines.join("\n");
}

function reportFlagError(
  error: FlagError,
  definition: Omit<CommandDefinition<FlagTable>, "run">,
  host: CliHost,
): void {
  const err = (line: string): void => host.stderr.write(`${line}\n`);
  err(withoutUrlSecrets(error.message));
  if (error instanceof UnknownFlagError && error.meant !== undefined) return;

  const hasAdvice = error instanceof UnknownFlagError || error.advice !== undefined;
  if (hasAdvice || host.stderr.isTerminal === true) err(flagAdvice(error, definition.flags));
  else host.stderr.write(renderFlagUsage(definition.flags));
  if (definition.flagErrorLine !== undefined) err(definition.flagErrorLine(error.message));
}

export function defineCommand<Table extends FlagTable>(definition: CommandDefinition<Table>): Command {
  const help = (programName: string): string => renderHelp(definition, programName);
  return {
    helpOnly: false,
    page: definition,
    help,
    run: async (argv, host) => {
      const err = (line: string): void => host.stderr.write(`${line}\n`);

      let read: ReadFlags<Table>;
      try {
        read = readCommandLine(definition, argv);
      } catch (error) {
        if (!(error instanceof FlagError)) throw error;
        reportFlagError(error, definition, host);
        return 1;
      }

      const refusal = definition.writes === "nothing" ? undefined : refuseDropped(definition, argv, read);
      if (refusal !== undefined) {
        err(refusal);
        return 1;
      }

      const deferred: (() => void)[] = [];
      const out = (line: string): void => host.stdout.write(`${line}\n`);
      const inline = (text: string): string => inlineFor(host.stdout, text);
      const hint = (skipped: number): string | undefined =>
        argumentHint({
          table: definition.flags,
          argv: argv.slice(0, argv.length - skipped),
          rest: read.rest.slice(0, read.rest.length - skipped),
        });

      let areArgsRead = false;
      try {
        const exitCode = await definition.run({
          host,
          flags: read.values,
          isGiven: (name) => read.uses.some(([used]) => used === name),
          get args() {
            areArgsRead = true;
            return read.rest;
          },
          out,
          err,
          inline,
          table: (rows) => out(renderTable(rows, inline)),
          defer: (fn) => void deferred.push(fn),
        });

        // Only a warning: Consul ignores these words too, and scripts may rely on that.
        const isIgnored = definition.ignoresArguments === true || !areArgsRead;
        if (isIgnored && read.rest.length > 0) err(ignoredWarning(read.rest.length, hint(0)));
        return exitCode;
      } catch (error) {
        if (!(error instanceof CommandFailure)) throw error;
        err(withoutUrlSecrets(error.message));

        // Only a usage error suggests that an option after the child's name was meant for this command.
        const skipped = error.helpTo === undefined ? countChildArguments(definition, argv) : 0;
        const advice = hint(skipped) ?? noAgentHint(error.message, host, read.values);
        if (advice !== undefined) err(advice);
        if (error.helpTo === "stderr") err(`\n${help(host.programName)}`);
        if (error.helpTo === "stdout") host.stdout.write(`${help(host.programName)}\n`);
        return error.endedBy === undefined ? error.exitCode : await host.endBy(error.endedBy);
      } finally {
        for (const fn of deferred.reverse()) fn();
      }
    },
  };
}

/** Awaits `work`. A `ProconsulError` fails the command with `explain(message, error)`. */
export async function orFail<Value>(
  work: Promise<Value>,
  explain: (reason: string, error: ProconsulError) => string,
): Promise<Value> {
  try {
    return await work;
  } catch (error) {
    if (error instanceof ProconsulError && !(error instanceof CommandFailure)) {
      throw new CommandFailure(explain(error.message, error));
    }
    throw error;
  }
}

/** Number of positional arguments that a command accepts. */
export type Arity = "none" | "at-most-one" | "one";

/**
 * Returns the positional argument, or "" if it is optional and absent. Fails with Consul's messages, which call it
 * `name`.
 */
export function takeArgument(args: readonly string[], arity: Arity, name = "KEY"): string {
  const count = args.length;
  switch (arity) {
    case "none":
      if (count > 0) throw new CommandFailure(`Too many arguments (expected 0, got ${count})`);
      return "";
    case "one":
      if (count === 0) throw new CommandFailure(`Missing ${name} argument`);
      break;
    case "at-most-one":
      break;
    default:
      return unreachable(arity);
  }
  if (count > 1) throw new CommandFailure(`Too many arguments (expected 1, got ${count})`);
  return args[0] ?? "";
}
