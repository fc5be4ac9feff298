/** Finds out if a cluster can export and restore delays and dead letters, and counts them for a message. */
import { parentOfSequenceKey } from "../../domain/sequence-keys.ts";
import { StatusError, UnsupportedError } from "../http/errors.ts";
import { readText, type HttpClient } from "../http/http-client.ts";
import { apiRoute } from "../http/route.ts";
import type { KvPair, WithheldItem } from "../kv/kv.ts";
import { listQueues } from "./queues.ts";

export interface WithheldCounts {
  readonly delayed: number;
  readonly dead: number;
}

export function countWithheld(items: readonly (WithheldItem | null | undefined)[]): WithheldCounts {
  const count = (state: WithheldItem["state"]): number =>
    items.filter((item) => item?.state === state).length;
  return { delayed: count("delayed"), dead: count("dead") };
}

/** Returns a text such as "2 delayed items and 1 dead letter"; "" for none. */
export function describeWithheld({ delayed, dead }: WithheldCounts): string {
  const part = (count: number, noun: string): string[] =>
    count === 0 ? [] : [`${count} ${noun}${count === 1 ? "" : "s"}`];
  return [...part(delayed, "delayed item"), ...part(dead, "dead letter")].join(" and ");
}

/** Reports whether the agent and all servers have the verb `restore`. */
export async function canRestoreItems(client: HttpClient): Promise<boolean> {
  const reply = await client.request({
    ...apiRoute("GET /v1/status/queue-restore"),
    // A proxy or `block_endpoints` may refuse the route.
    accept: [200, 403, 404, 501],
  });
  return (await readText(reply.body)).trim() === "true";
}

/** Counts the states that a listing with `items` lacks, because its agent has ignored the parameter. */
export async function countOmitted(
  client: HttpClient,
  prefix: string,
  pairs: readonly KvPair[],
): Promise<WithheldCounts> {
  const counts = { delayed: 0, dead: 0 };
  const queues = new Set(
    pairs.flatMap(({ Key, Item }) => (Item === undefined ? (parentOfSequenceKey(Key) ?? []) : [])),
  );
  if (queues.size === 0) return counts;

  // The prefix may end within the number of a key.
  const start = [...queues].find((queue) => queue.length < prefix.length) ?? prefix;
  try {
    for (const { Prefix, Delayed, Dead } of (await listQueues(client, start)).value) {
      if (!queues.has(Prefix)) continue;
      counts.delayed += Delayed;
      counts.dead += Dead;
    }
  } catch (error) {
    const lacksQueues =
      error instanceof UnsupportedError || (error instanceof StatusError && error.status === 501);
    if (!lacksQueues) throw error;
  }

  return counts;
}
