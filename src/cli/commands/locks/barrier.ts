import { barrierWait } from "../../../client/locks/barrier.ts";
import { intFlag } from "../../../lib/go/flag-table.ts";
import { Interrupts } from "../../child.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";
import { waitFlags, waitOptions } from "./options.ts";

export const barrierCommand = defineCommand({
  usage: "barrier [options] KEY",
  writes: "cluster",
  about: `Waits until -count processes wait at the same key, and then lets them all continue.

    $ {program} barrier -count=3 deploy/ready

The barrier then stays open until its key is deleted. To use it again, raise -round. Requires Proconsul servers.`,
  flags: {
    ...waitFlags,
    count: intFlag("Number of processes that open the barrier.", 2),
    round: intFlag("Number of this use of the barrier.", 1),
  },
  run: async (context) => {
    const { count, round } = context.flags;
    const key = takeArgument(context.args, "one").replace(/^\//u, "");
    const wait = barrierWait({ key, count, round }, await waitOptions(context, `Barrier at '${key}'`));
    using interrupts = new Interrupts(context.host);
    const opened = await orFail(
      withProgress(context.host, "Waiting at the barrier", () => wait.acquire(interrupts.stop)),
      (reason) => `Error waiting at the barrier: ${reason}`,
    );
    if (opened === undefined) {
      const endedBy = interrupts.endSignal;
      throw new CommandFailure("Interrupted or timed out before the barrier opened", { endedBy });
    }
    await wait.release();
    return 0;
  },
});
