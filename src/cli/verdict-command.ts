/** Commands that answer yes or no with their exit code, as `diff` does: 0 for yes, 1 for no, 2 for an error. */
import type { FlagTable } from "../lib/go/flag-table.ts";
import {
  defineCommand,
  orFail,
  type Command,
  type CommandContext,
  type CommandDefinition,
} from "./command.ts";

export function defineVerdictCommand<Table extends FlagTable>(
  definition: Omit<CommandDefinition<Table>, "run"> & {
    readonly run: (context: CommandContext<Table>) => Promise<boolean>;
  },
): Command {
  // Every failure exits with 1, also an unknown flag. So "no" travels as 2, and the two are swapped at the end.
  const command = defineCommand({
    ...definition,
    run: async (context) => ((await orFail(definition.run(context), (reason) => `Error: ${reason}`)) ? 0 : 2),
  });
  return {
    ...command,
    run: async (argv, host) => {
      const code = await command.run(argv, host);
      return code === 1 || code === 2 ? 3 - code : code;
    },
  };
}
