import { CommandFailure } from "./command.ts";
import type { CliHost } from "./host.ts";

/** Asks on standard input before a command writes. Rejects with `CommandFailure` unless the answer is "yes". */
export async function confirm(host: Pick<CliHost, "stdout" | "readStdin">): Promise<void> {
  host.stdout.write('Type "yes" to continue: ');
  const answer = new TextDecoder().decode(await host.readStdin({ until: "line" }));
  if (answer.trim() !== "yes") {
    throw new CommandFailure("Cancelled, nothing was changed. Scripts can pass -yes.");
  }
}
