import type { HttpClient } from "../../../client/http/http-client.ts";
import { readLocks, type ListedLock } from "../../../client/locks/lock-list.ts";
import { connect } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument } from "../../command.ts";
import { renderTable } from "../../output/columns.ts";
import { formatFlag, isJsonWanted, jsonTime, printJson } from "../../output/format.ts";
import { keyFlags } from "../locks/options.ts";

export const kvLocksCommand = defineCommand({
  usage: "kv locks [options] [PREFIX]",
  writes: "nothing",
  about: `Lists the holders of the locks under a prefix, and their waiters in order of service.

    $ {program} kv locks jobs/

Requires Proconsul servers.`,
  flags: { ...keyFlags, format: formatFlag },
  run: async (context) => {
    const prefix = takeArgument(context.args, "at-most-one").replace(/^\//u, "");
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context);
    const locks = await orFail(
      readAllLocks(client, prefix, context.flags.stale === true),
      (reason) => `Error listing the locks: ${reason}`,
    );
    const header = ["Key", "State", "Mode", "Since", "Session", "Node", "Name"];
    if (isJson) printJson(context, locks.map(jsonOf));
    else if (locks.length === 0) context.err("No locks found");
    else context.out(renderTable([header, ...locks.flatMap(rowsOf)], context.inline));
    return 0;
  },
});

async function readAllLocks(
  client: HttpClient,
  prefix: string,
  stale: boolean,
): Promise<readonly ListedLock[]> {
  const locks: ListedLock[] = [];
  for (;;) {
    const after = locks.at(-1)?.Key;
    const { found } = await readLocks(client, prefix, { recurse: true, after, stale });
    // A key that is not UTF-8 cannot serve as a cursor.
    if (found.length === 0 || found.at(-1)?.Key === after) return locks;
    locks.push(...found);
  }
}

function jsonOf({ Key, Holders, Waiters }: ListedLock): object {
  const withTimes = (parties: typeof Holders): object =>
    parties.map((one) => ({ ...one, Since: jsonTime(one.Since) }));
  return { Key, Holders: withTimes(Holders), Waiters: withTimes(Waiters) };
}

function rowsOf({ Key, Holders, Waiters }: ListedLock): readonly string[][] {
  return [...Holders, ...Waiters].map(({ Mode, Limit, Since, Session, Node, Name, LockDelay }, at) => [
    Key,
    at >= Holders.length ? "waiting" : LockDelay === "" ? "holding" : "lock-delay",
    Limit === 0 ? Mode : `${Mode}/${Limit}`,
    Since === undefined ? "-" : new Date(Since).toISOString(),
    Session,
    Node,
    Name,
  ]);
}
