import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { CommandFailure, type CommandContext } from "./command.ts";

/**
 * Writes objects in order, and returns the exit code. Reports an object above a size limit and continues, since an
 * earlier release accepted it in the same files. Any other failure ends the command.
 */
export async function writeEach<Item>(
  { err }: Pick<CommandContext, "err">,
  items: readonly Item[],
  write: (item: Item) => Promise<void>,
): Promise<number> {
  let exitCode = 0;
  for (const item of items) {
    try {
      await write(item);
    } catch (error) {
      if (!(error instanceof CommandFailure && hasCode(error, codes.sizeExceeded))) throw error;
      err(error.message);
      exitCode = error.exitCode;
    }
  }
  return exitCode;
}
