import { kvRenew } from "../../../client/kv/counters.ts";
import { optionalDurationFlag } from "../../../lib/go/flag-table.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { connectForCoordination, keyFlags, optionalMs } from "../locks/options.ts";

export const kvRenewCommand = defineCommand({
  usage: "kv renew [options] KEY",
  writes: "cluster",
  about: `Sets a new TTL on a key that already has one, without changing its value or waking its watchers.

    $ {program} kv renew -ttl=30s deploy/running

Requires Proconsul servers.`,
  flags: { ...keyFlags, ttl: optionalDurationFlag("Delete the key after this time. Required.", "duration") },
  run: async (context) => {
    const key = takeArgument(context.args, "one").replace(/^\//u, "");
    const ttlMs = optionalMs(context.flags.ttl);
    if (ttlMs === undefined) throw new CommandFailure("Error! Missing -ttl");
    const client = await connectForCoordination(context);
    const failure = (reason: string): string => `Error! Did not renew ${key}: ${reason}`;
    if (!(await orFail(kvRenew(client, key, ttlMs), failure))) {
      throw new CommandFailure(failure("it is missing or has no TTL"));
    }
    context.out(`Success! Renewed: ${key}`);
    return 0;
  },
});
