/** Removes the history of a key or a prefix. */
import { kvPurge } from "../../../client/kv/history.ts";
import { boolFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { withProgress } from "../../output/progress.ts";

export const kvPurgeCommand = defineCommand({
  usage: "kv purge [options] KEY_OR_PREFIX",
  writes: "cluster",
  about: `Removes the earlier versions of a key from all servers, for example after a secret has leaked.

    $ {program} kv purge redis/password
    $ {program} kv purge -recurse redis/

The current value stays, and so does the history at clusters that mirror the key. Requires Proconsul servers.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
    recurse: boolFlag("Purge the history of all keys that start with the prefix."),
  },
  run: async (context) => {
    const { recurse } = context.flags;
    const key = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    if (key === "" && !recurse) throw new CommandFailure("Error! Missing KEY argument");
    const subject = recurse ? `keys with prefix: ${key}` : `key: ${key}`;
    const client = await connect(context);
    await orFail(
      withProgress(context.host, "Purging the history", () => kvPurge(client, { key, recurse })),
      (reason) => `Error! Did not purge the history of ${subject}: ${reason}`,
    );
    context.out(`Success! Purged the history of ${subject}`);
    context.err(
      "Note: a mirror keeps its own history. If other clusters copy these keys, purge them there too.",
    );
    return 0;
  },
});
