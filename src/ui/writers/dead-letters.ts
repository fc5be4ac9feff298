/** Retries and deletes dead letters by key. A request for a whole queue would also reach later ones. */
import { discardDeadLetters, retryDeadLetters } from "../../client/queues/queues.ts";
import { RefusedWrite, type Writer } from "../writes/writer.ts";

export const deadLetterRetry: Writer<string> = writerOf(retryDeadLetters);
export const deadLetterDeletion: Writer<string> = writerOf(discardDeadLetters);

function writerOf(send: typeof retryDeadLetters): Writer<string> {
  return {
    identify: (key) => ({ name: key, reach: "datacenter" }),
    async write(agent, key) {
      if ((await send(agent, { key })) === 0) throw new RefusedWrite("gone");
    },
  };
}
