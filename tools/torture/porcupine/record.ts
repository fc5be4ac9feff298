/** Records one short history around one fault. */
import { must } from "../../../src/lib/assert.ts";
import { Clients, type ClientDeps } from "./clients.ts";
import { readCommits } from "./commits.ts";
import { folders, type History } from "./history.ts";
import { Subscriber } from "./subscriber.ts";

/** Least numbers of responses. A loaded machine takes longer for them, but tests no less. */
const answersMin = { beforeFault: 100, afterFault: 100, total: 500 };
const catchUpMs = 90_000;
const pollMs = 20;

/** Rejects if the cluster does not recover, or a response is malformed. */
export async function recordHistory(deps: ClientDeps, injectFault: () => Promise<void>): Promise<History> {
  const clients = new Clients(deps);
  const subscribers = createSubscribers(deps);
  const fenceIndex = await runDuring(subscribers, async (subscribing) => {
    await runDuring([clients], async (signal) => {
      await clients.awaitAnswers(answersMin.beforeFault, signal);
      await injectFault();
      await clients.awaitAnswers(
        Math.max(answersMin.total, clients.answerCount + answersMin.afterFault),
        signal,
      );
    });
    const index = await clients.fence();
    // `checkStream` reports a subscriber that misses the deadline.
    const waiting = AbortSignal.any([subscribing, AbortSignal.timeout(catchUpMs)]);
    while (!waiting.aborted && subscribers.some(({ position }) => position < index)) await Bun.sleep(pollMs);
    return index;
  });
  // The second fence follows everything that a subscriber has seen.
  const lastIndex = await clients.fence();
  const { operations } = clients;
  const address = deps.addresses[must(operations.at(-1), "the fence is recorded").agent - 1];
  const commits = await readCommits(must(address, "an agent has an address"), deps.prefix, lastIndex);
  return { operations, commits, subscriptions: subscribers.map((one) => one.subscription), fenceIndex };
}

/** Creates a steady subscriber at each agent, and two roaming ones, of which one follows only a folder. */
function createSubscribers({ addresses, prefix, rng }: ClientDeps): readonly Subscriber[] {
  return [
    ...addresses.map((_, at) => ({ firstAgent: at + 1, folder: "", isRoaming: false })),
    ...["", folders[0]].map((folder) => ({ firstAgent: addresses.length, folder, isRoaming: true })),
  ].map((role, at) => new Subscriber({ ...role, addresses, prefix, rng: rng.fork(`subscriber ${at}`) }));
}

/** Runs the tasks until `work` ends. A failed task aborts the signal, and rejects once `work` has ended. */
async function runDuring<T>(
  tasks: readonly { run(signal: AbortSignal): Promise<void> }[],
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const ending = new AbortController();
  const running = Promise.all(tasks.map((task) => task.run(ending.signal)));
  running.catch(() => ending.abort());
  try {
    return await work(ending.signal);
  } finally {
    ending.abort();
    await running;
  }
}
