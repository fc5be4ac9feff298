/** `operator recover salvage`: cuts a stopped server's damaged log back to its intact part. */
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { confirm } from "../../confirm.ts";
import { withProgress } from "../../output/progress.ts";

export const recoverSalvageCommand = defineCommand({
  usage: "operator recover salvage [options] DATA-DIR",
  writes: "cluster",
  about: `Keeps the newest intact snapshot of a stopped server, and the log entries up to the first damage.

    $ {program} operator recover salvage /var/lib/proconsul

Later writes are lost. Use it only if no other server and no backup has them. The damaged log is kept.`,
  flags: { yes: boolFlag("Does not ask for confirmation.") },
  run: async (context) => {
    const { host, flags, out, inline } = context;
    const path = takeArgument(context.args, "one", "DATA-DIR");
    using salvage = await orFail(
      withProgress(host, "Reading the log", () => host.planSalvage(path)),
      (reason) => `Error reading ${path}: ${reason}`,
    );
    const { damage, retainedIndex, lostIndex } = salvage;
    out(inline(`${damage}.`));
    out(`The data is intact through index ${retainedIndex}.`);
    if (lostIndex === undefined) out("It is unknown how far the log reached. Later writes are lost.");
    else if (lostIndex > retainedIndex) {
      out(`The log reached index ${lostIndex}: ${lostIndex - retainedIndex} entries are lost.`);
    } else out("The log is not known to have reached further.");
    if (!flags.yes) await confirm(host);
    const aside = await orFail(
      withProgress(host, "Writing the new log", () => salvage.apply()),
      (reason) => `Error salvaging the log: ${reason}`,
    );
    out(inline(`Wrote a new log. The damaged one is in ${aside}.`));
    out("Start the server. In a cluster, first salvage the other damaged servers.");
    return 0;
  },
});
