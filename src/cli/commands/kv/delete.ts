/** Deletes a key or a tree of keys. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { kvDelete, kvKeys, type KvDeletion } from "../../../client/kv/kv.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, takeArgument } from "../../command.ts";
import { boolFlag, uintFlag } from "../../../lib/go/flag-table.ts";
import { withProgress } from "../../output/progress.ts";

/** Returns false if the read fails, since the deletion has succeeded. */
async function hasKeys(client: HttpClient, folder: string): Promise<boolean> {
  try {
    return (await kvKeys(client, folder, { separator: "/" })).length > 0;
  } catch (error) {
    if (error instanceof ProconsulError) return false;
    throw error;
  }
}

export const kvDeleteCommand = defineCommand({
  usage: "kv delete [options] KEY_OR_PREFIX",
  writes: "cluster",
  about: `Deletes a key or a tree of keys.

    $ {program} kv delete redis/maxconns
    $ {program} kv delete -recurse redis/

A missing key is not an error. With -recurse, deletes all keys that start with the prefix: "foo" also
matches "food" and "foo/bar".`,
  flags: {
    ...clientFlags,
    ...serverFlags,
    ...tenancyFlags,
    cas: boolFlag("Delete only if the key has the -modify-index given."),
    "modify-index": uintFlag("ModifyIndex that the key must have, together with -cas."),
    recurse: boolFlag("Delete all keys that start with the prefix."),
  },
  run: async (context) => {
    const { cas, recurse, "modify-index": modifyIndex } = context.flags;
    const key = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    if (key === "" && !recurse) throw new CommandFailure("Error! Missing KEY argument");
    if (cas && modifyIndex === 0n) {
      throw new CommandFailure(
        "Cannot delete a key that does not exist. With -cas, pass the key's ModifyIndex as -modify-index.",
      );
    }
    if (modifyIndex !== 0n && !cas) throw new CommandFailure("Cannot specify -modify-index without -cas!");
    if (recurse && cas) throw new CommandFailure("Cannot specify both -cas and -recurse!");

    const client = await connect(context);
    const deletion: KvDeletion = recurse
      ? { kind: "tree", prefix: key }
      : cas
        ? { kind: "cas", key, modifyIndex }
        : { kind: "key", key };
    const done = await orFail(
      withProgress(context.host, "Deleting", () => kvDelete(client, deletion)),
      (reason) => {
        if (recurse) return `Error! Did not delete prefix ${key}: ${reason}`;
        return cas ? `Error! Did not delete key ${key}: ${reason}` : `Error deleting key ${key}: ${reason}`;
      },
    );
    if (cas && !done) throw new CommandFailure(`Error! Did not delete key ${key}: CAS failed`);
    context.out(recurse ? `Success! Deleted keys with prefix: ${key}` : `Success! Deleted key: ${key}`);

    const folder = key.replace(/\/?\*?$/u, "/");
    if (!recurse && context.host.stderr.isTerminal === true && (await hasKeys(client, folder))) {
      context.err(
        `Hint: the keys below ${JSON.stringify(folder)} remain. To delete them, use -recurse with that prefix.`,
      );
    }
    return 0;
  },
});
