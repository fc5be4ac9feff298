/** `queue push`. */
import { kvSequence } from "../../../client/kv/counters.ts";
import { queuePrefix } from "../../../client/queues/queue-claim.ts";
import { durationFlag } from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand } from "../../command.ts";
import { loadDataSource } from "../../data-source.ts";
import { withoutDataSeparator } from "../kv/data-separator.ts";
import { idempotencyFlags, writeOnce } from "../txn/idempotency.ts";
import { keyFlags, optionalMs } from "../locks/options.ts";

const pushFlags = {
  ...keyFlags,
  ...idempotencyFlags,
  delay: durationFlag("Keep the item from workers for this time.", 0n),
};

export const queuePushCommand = defineCommand({
  usage: "queue push [options] PREFIX DATA",
  writes: "cluster",
  storesArgument: true,
  about: `Appends an item to the work queue at a KV prefix, and prints its key.

    $ {program} queue push images a.png

DATA may be a file, marked by "@", or "-" for standard input. Requires Proconsul servers.`,
  flags: pushFlags,
  run: async (context) => {
    const args = withoutDataSeparator(context.args);
    const [name = "", data = ""] = args;
    if (args.length !== 2) throw new CommandFailure("Expected the arguments PREFIX and DATA");
    const { delay } = context.flags;
    if (delay < 0n) throw new CommandFailure("-delay must not be negative");
    const value = await loadDataSource(context.host, data, "Error! ");
    const client = await connect(context);
    const target = {
      key: queuePrefix(name),
      delayMs: optionalMs(delay),
    };
    const explain = (reason: string): string => `Error appending the item: ${reason}`;
    const key = await writeOnce(context, {
      client,
      send: (repeating, idempotencyKey) => kvSequence(repeating, { ...target, idempotencyKey }, value),
      explain,
    });
    context.out(key);
    return 0;
  },
});
