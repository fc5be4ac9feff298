import { bodyBytes } from "../support/largest-requests.ts";
import { monitor, type Outcome } from "./monitor.ts";
import type { Row, Step } from "./sample.ts";
import { isAccepted, type Reply, type Site } from "./site.ts";

const bytesMin = 50;

export interface RowOutcome extends Outcome {
  /** The largest size that was accepted, or 0. */
  readonly acceptedBytes: number;
  /** The last thing that was done. */
  readonly stage: string;
}

/** Fails if the reply shows that the request was neither served nor refused on purpose. */
function requireClear([line]: Step, { status, text }: Reply): void {
  const isUnclear =
    /call stack|out of memory|string length|unexpected error|internal error|outcome of the write/iu;
  if (status === 0 || (status !== 200 && isUnclear.test(text)))
    throw new Error(`${line.slice(0, 60)}: ${status} ${text.slice(0, 200)}`);
}

/** Sends a write through the client agent. A read also goes to the server, which renders its reply in another way. */
async function send(site: Site, step: Step): Promise<Reply> {
  const reply = await site.send(step);
  requireClear(step, reply);
  if (step[0].startsWith("GET ")) requireClear(step, await site.send(step, site.server));
  return reply;
}

/** Sends the steps up to the first refusal, and returns that. */
async function sendAll(
  site: Site,
  steps: readonly Step[],
): Promise<(Reply & { readonly at: number }) | undefined> {
  for (const [at, step] of steps.entries()) {
    const reply = await send(site, step);
    if (!isAccepted(reply)) return { ...reply, at };
  }
  return undefined;
}

/** Halves the size until the steps are accepted, so that they come close to any limit. Returns that size, or 0. */
async function writeLargest(site: Site, { before = [], steps, mayBeInvalid }: Row): Promise<number> {
  for (const step of before) await site.require(step);
  let refusal = "";
  for (let bytes = bodyBytes; bytes >= bytesMin; bytes >>= 1) {
    const refused = await sendAll(site, steps(bytes));
    if (refused === undefined) return bytes;
    refusal = refused.text;
    if (refused.at === 0) continue;

    await site.reset();
    for (const step of before) await site.require(step);
  }

  if (mayBeInvalid !== true) throw new Error(`refused at every size: ${refusal.slice(0, 200)}`);
  return 0;
}

/** Writes the row, and then reads, rewrites, saves, restores and removes it. Leaves the site in its base state. */
export async function runRow(site: Site, row: Row): Promise<RowOutcome> {
  let [stage, acceptedBytes] = ["write", 0];
  const outcome = await monitor(site, async (untilIdle) => {
    const run = async (name: string, work: () => Promise<unknown>): Promise<void> => {
      await untilIdle();
      stage = name;
      await work();
    };

    acceptedBytes = await writeLargest(site, row);
    if (acceptedBytes > 0) {
      for (const target of row.reads ?? []) {
        stage = `GET ${target}`;
        await send(site, [stage]);
      }
      await run("second write", () => sendAll(site, row.steps(acceptedBytes).slice(-1)));
      await run("restore", async () => site.restore(await site.save()));
      if (row.restarts === true) await run("restart", () => site.restartServer());
      await run("removal", () => sendAll(site, row.removal === undefined ? [] : [row.removal]));
    }
    if (acceptedBytes > 0 || (row.before ?? []).length > 0) await run("reset", () => site.reset());
  });
  return { ...outcome, acceptedBytes, stage };
}
