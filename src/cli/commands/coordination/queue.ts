/** Appends to a work queue, and runs a child process for its oldest item. */
import { kvSequence } from "../../../client/kv/coordination.ts";
import { QueueClaim, queuePrefix } from "../../../client/locks/queue-claim.ts";
import { SessionLock } from "../../../client/locks/session-lock.ts";
import { Interrupts } from "../../child.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { loadDataSource } from "../../data-source.ts";
import { withProgress } from "../../output/progress.ts";
import { childFlags, holdAndRun } from "./held-child.ts";
import { idempotencyFlags, idempotencyKeyOf } from "./idempotency.ts";
import { connectForCoordination, keyFlags, waitFlags, waitOptions } from "./options.ts";

export const queuePushCommand = defineCommand({
  usage: "queue push [options] PREFIX DATA",
  about: `Appends an item to the work queue at a KV prefix, and prints its key.

    $ {program} queue push images a.png

DATA may be a file, marked by "@", or "-" for standard input. Requires Proconsul servers.`,
  flags: { ...keyFlags, ...idempotencyFlags },
  run: async (context) => {
    const [name = "", data = ""] = context.args;
    if (context.args.length !== 2) throw new CommandFailure("Expected the arguments PREFIX and DATA");
    const value = await loadDataSource(context.host, data, "Error! ");
    const client = await connectForCoordination(context);
    context.out(
      await orFail(
        kvSequence(client, { key: queuePrefix(name), idempotencyKey: idempotencyKeyOf(context) }, value),
        (reason) => `Error appending the item: ${reason}`,
      ),
    );
    return 0;
  },
});

export const queueRunCommand = defineCommand({
  usage: "queue run [options] PREFIX child...",
  about: `Waits for the oldest free item of a work queue, and runs a child process with the item on its standard input.

    $ {program} queue run images ./resize.sh

The item is deleted if the child succeeds, and otherwise returns to the queue. The child finds its key in
PROCONSUL_QUEUE_KEY, and the number of its deliveries in PROCONSUL_QUEUE_DELIVERIES. If the claim is lost, the
child is terminated as under a lock. Requires Proconsul servers.`,
  exitCodes: { 0: "the item was acknowledged", 1: "error, timeout or interrupt", 2: "the child failed" },
  flags: { ...waitFlags, ...childFlags },
  run: async (context) => {
    const [name = "", ...words] = context.args;
    if (words.length === 0) throw new CommandFailure("Key prefix and child command must be specified");
    const options = await waitOptions(context, `Worker of the queue '${name}'`);
    const claim = new QueueClaim(options.client, queuePrefix(name));
    const lock = new SessionLock(claim, options);
    using interrupts = new Interrupts(context.host);
    const lost = await orFail(
      withProgress(context.host, "Waiting for an item", () => lock.acquire(interrupts.stop)),
      (reason) => `Error claiming an item: ${reason}`,
    );
    if (lost === undefined) {
      const cause = interrupts.stop.aborted ? "Interrupted" : "Timed out";
      throw new CommandFailure(`${cause} before an item was free`);
    }
    const { Key, Value: bytes, LockIndex } = claim.item;
    const env = { PROCONSUL_QUEUE_KEY: Key, PROCONSUL_QUEUE_DELIVERIES: String(LockIndex) };
    const end = await holdAndRun(context, { words, lost, env, stdin: { kind: "bytes", bytes } }, interrupts);
    const release = (): Promise<void> =>
      orFail(lock.release(), (reason) => `Error finishing ${Key}: ${reason}`);
    if (end !== "succeeded") await release();
    else if (await claim.acknowledge(release)) return 0;
    if (end === "failed") return 2;
    if (end === "stopped" && interrupts.stop.aborted)
      throw new CommandFailure(`Interrupted: ${Key} returns to the queue`);
    throw new CommandFailure(`The claim of ${Key} ended before its acknowledgement`);
  },
});
