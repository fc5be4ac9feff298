/** Sources for work queues and their dead letters. They poll, since a busy queue changes with every item. */
import type { ReadOptions, Reading } from "../../../client/http/http-client.ts";
import { problemOf } from "../../../client/http/problem.ts";
import { kvCount } from "../../../client/kv/pages.ts";
import {
  readDeadLetterPage,
  readQueue,
  readQueuePage,
  type DeadLetter,
  type QueueStatus,
} from "../../../client/queues/queues.ts";
import { kvSearch } from "../../../client/kv/search.ts";
import { parentOfSequenceKey, sequencePrefix } from "../../../domain/sequence-keys.ts";
import type { AgentApi, Source } from "../live.ts";
import type { Listing } from "./listing.ts";

export interface Queue {
  readonly prefix: string;
  /** Includes the items of all states. */
  readonly itemCount: number;
  /** `undefined` at an older agent. */
  readonly status: QueueStatus | undefined;
}

const requestsMax = 25;
const listedMax = 1000;
/** At an older agent, each queue takes a request. */
const countedMax = 25;
const lettersPerPage = 50;

/** Lists the queues whose prefixes contain all words of the search. */
export function queuesOf(search: string): Source<Listing<Queue>> {
  const words = search.match(/\S+/gu) ?? [];
  const fits = ({ Prefix }: QueueStatus): boolean =>
    words.every((word) => Prefix.toLowerCase().includes(word.toLowerCase()));
  let isOlderAgent = false;
  return {
    key: `queues ${search}`,
    topics: [],
    pollIntervalMs: 2_000,
    read: async (agent, options) => {
      try {
        if (!isOlderAgent) return await listQueues(agent, fits, options);
      } catch (error) {
        const kind = problemOf(error)?.kind;
        if (kind !== "absent" && kind !== "missing") throw error;
        isOlderAgent = true;
      }
      return { value: await countQueues(agent, words, options), index: "0" };
    },
  };
}

/** Lists the queues that have dead letters. */
export const queuesWithDeadLetters: Source<Listing<Queue>> = {
  key: "queues with dead letters",
  topics: [],
  pollIntervalMs: 10_000,
  read: (agent, options) => listQueues(agent, ({ Dead }) => Dead > 0, options),
};

async function listQueues(
  agent: AgentApi,
  fits: (status: QueueStatus) => boolean,
  options: ReadOptions,
): Promise<Reading<Listing<Queue>>> {
  const rows: Queue[] = [];
  let after: string | undefined;
  let isFiltered = false;
  for (let turn = 0; turn < requestsMax && rows.length < listedMax; turn += 1) {
    const page = await readQueuePage(agent, "", { ...options, after });
    for (const status of page.value.filter(fits)) {
      const { Prefix: prefix, Ready, Claimed, Delayed, Dead } = status;
      rows.push({ prefix, itemCount: Ready + Claimed + Delayed + Dead, status });
    }
    isFiltered ||= page.isFiltered === true;
    after = page.next;
    if (after === undefined) break;
  }
  return { value: { rows, isCutOff: after !== undefined }, index: "0", isFiltered };
}

/** Finds the folders with sequence keys, and counts those. */
async function countQueues(
  agent: AgentApi,
  search: readonly string[],
  options: ReadOptions,
): Promise<Listing<Queue>> {
  const words = [sequencePrefix("/"), ...search];
  const found = new Set<string>();
  let after: string | undefined;
  for (let turn = 0; turn < requestsMax && found.size < countedMax; turn += 1) {
    const { keys, next } = await kvSearch(agent, { ...options, words, inValues: false, limit: 100, after });
    for (const prefix of keys.map(parentOfSequenceKey)) if (prefix !== undefined) found.add(prefix);
    // Skips the rest of a long queue: the colon follows the digits.
    const last = parentOfSequenceKey(next ?? "");
    after = last === undefined ? next : `${sequencePrefix(last)}:`;
    if (after === undefined) break;
  }
  const count = async (prefix: string): Promise<Queue> => ({
    prefix,
    itemCount: (await kvCount(agent, sequencePrefix(prefix), options)).total,
    status: undefined,
  });
  const rows = await Promise.all([...found].slice(0, countedMax).map(count));
  return { rows, isCutOff: after !== undefined || found.size > countedMax };
}

export interface DeadLetterPage {
  readonly letters: readonly DeadLetter[];
  readonly next: string | undefined;
  /** Dead letters of the whole queue. */
  readonly total: number;
}

export function deadLettersOf(prefix: string, after: string | undefined): Source<DeadLetterPage> {
  return {
    key: `dead letters ${JSON.stringify([prefix, after])}`,
    topics: [],
    pollIntervalMs: 1_500,
    read: async (agent, options) => {
      const [page, status] = await Promise.all([
        readDeadLetterPage(agent, prefix, { ...options, after, limit: lettersPerPage }),
        readQueue(agent, prefix, options),
      ]);
      const value = { letters: page.value, next: page.next, total: status?.Dead ?? page.value.length };
      return { ...page, value, index: "0" };
    },
  };
}
