/** Validates the command of `sites each` once, before any site is asked. */
import { must } from "../../../../lib/assert.ts";
import { readFlags, type FlagTable, type ReadFlags } from "../../../../lib/go/flag-table.ts";
import { FlagError } from "../../../../lib/go/flags.ts";
import { clientFlags } from "../../../client-flags.ts";
import { splitCommandLine } from "../../../command-line.ts";
import { CommandFailure, type Command } from "../../../command.ts";
import type { FindEntry } from "../../../registry-entry.ts";
import { allowedCommands, refusedCommands, type Allowance } from "./allowed.ts";

export interface Invocation extends Pick<Allowance, "kind">, Pick<ReadFlags<FlagTable>, "uses"> {
  readonly name: string;
  readonly command: Command;
  /** Words after the command's name. */
  readonly argv: readonly string[];
}

const connectionFlags = [...Object.keys(clientFlags), "datacenter"];
const stdinPaths = ["/dev/stdin", "/dev/fd/0", "/proc/self/fd/0"];

/** Rejects with `CommandFailure`. */
export async function parseInvocation(words: readonly string[], findEntry: FindEntry): Promise<Invocation> {
  const line = splitCommandLine(words, (name) => findEntry(name) !== undefined);
  if (line.name === "" || words[0]?.startsWith("-") === true) {
    throw new CommandFailure("Missing COMMAND after --, such as: sites each -- members");
  }

  const entry = findEntry(line.name);
  const name = entry?.name ?? line.name;
  const allowance = allowedCommands.get(name);
  if (allowance === undefined) throw refusal(name, await entry?.load());

  const command = must(await entry?.load(), "an allowed command exists");
  const { uses } = readCommandFlags(name, command, line.argv);
  for (const [flag, text] of uses) {
    if (connectionFlags.includes(flag)) {
      throw new CommandFailure(`Cannot pass -${flag}: the file of sites sets each site's connection`);
    }
    if (allowance.refusedFlags?.includes(flag) === true) {
      throw new CommandFailure(
        `Cannot run "${name} -${flag}" at each site: that flag makes it write or wait`,
      );
    }
    if (stdinPaths.includes(text) || (text === "-" && /(?:^|-)file$/u.test(flag))) {
      throw new CommandFailure(`Cannot pass standard input to each site: give -${flag} a file`);
    }
  }

  return { name, kind: allowance.kind, command, argv: line.argv, uses };
}

function refusal(name: string, command: Command | undefined): CommandFailure {
  const [listed] = Object.entries(refusedCommands).find(([, names]) => names.includes(name)) ?? [];
  const reason = listed ?? (command?.page?.writes === "cluster" ? "changes the cluster" : undefined);
  if (reason !== undefined) return new CommandFailure(`Cannot run "${name}" at each site: it ${reason}`);
  const children = [...allowedCommands.keys()].filter((one) => one.startsWith(`${name} `));
  const advice = children.length === 0 ? '"sites each -help" lists them' : `try ${children.join(", ")}`;
  return new CommandFailure(`This is none of the commands that run at each site; ${advice}`);
}

function readCommandFlags(name: string, { page }: Command, argv: readonly string[]): ReadFlags<FlagTable> {
  try {
    return readFlags(must(page, "an allowed command declares its flags").flags, argv);
  } catch (error) {
    if (!(error instanceof FlagError)) throw error;
    throw new CommandFailure(`Error in "${name}": ${error.message}\nThe options of sites each go before --.`);
  }
}
