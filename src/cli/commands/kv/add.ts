import { kvAdd } from "../../../client/kv/counters.ts";
import { optionalDurationFlag } from "../../../lib/go/flag-table.ts";
import { connect } from "../../client-flags.ts";
import { CommandFailure, defineCommand } from "../../command.ts";
import { idempotencyFlags, writeOnce } from "../txn/idempotency.ts";
import { keyFlags, optionalMs } from "../locks/options.ts";

export const kvAddCommand = defineCommand({
  usage: "kv add [options] KEY [N]",
  writes: "cluster",
  about: `Adds an integer, by default 1, to the value of a key atomically, and prints the sum.

    $ {program} kv add builds/last
    $ {program} kv add stock/apples -3

A missing key counts as 0. Requires Proconsul servers.`,
  flags: {
    ...keyFlags,
    ...idempotencyFlags,
    ttl: optionalDurationFlag("Delete the key after this time. By default it keeps its TTL.", "duration"),
  },
  run: async (context) => {
    const [key, delta = "1", extra] = context.args;
    if (key === undefined || extra !== undefined || !/^[+-]?\d+$/u.test(delta)) {
      throw new CommandFailure("Error! Expected a KEY and at most one integer");
    }
    const client = await connect(context);
    const target = { key: key.replace(/^\//u, ""), ttlMs: optionalMs(context.flags.ttl) };
    const sum = await writeOnce(context, {
      client,
      send: (repeating, idempotencyKey) => kvAdd(repeating, { ...target, idempotencyKey }, BigInt(delta)),
      explain: (reason) => `Error! Failed adding to ${key}: ${reason}`,
    });
    context.out(String(sum));
    return 0;
  },
});
