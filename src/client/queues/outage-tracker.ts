/** Selects the failures of a worker that are worth a report: the first with each cause during an outage. Pure. */
import { StatusError, TransportError } from "../http/errors.ts";

/** Beyond this, the oldest cause is forgotten. */
const causesMax = 16;

export class OutageTracker {
  /** Slots whose latest request has failed. The outage lasts until there is none. */
  readonly #failing = new Set<number>();
  readonly #causes = new Set<string>();

  /** Returns true if the outage has not had this cause before. */
  recordFailure(slot: number, error: Error): boolean {
    this.#failing.add(slot);
    const cause = causeOf(error);
    if (this.#causes.has(cause)) return false;
    const [oldest = ""] = this.#causes;
    if (this.#causes.size === causesMax) this.#causes.delete(oldest);
    this.#causes.add(cause);
    return true;
  }

  recordSuccess(slot: number): void {
    if (this.#failing.delete(slot) && this.#failing.size === 0) this.#causes.clear();
  }
}

/** Omits what differs between requests: the method and URL, and words with digits, such as ports and IDs. */
function causeOf(error: Error): string {
  const withoutIds = (text: string): string =>
    text
      .split(" ")
      .filter((word) => !/\d/u.test(word))
      .join(" ");
  if (error instanceof StatusError) return `${error.status} ${withoutIds(error.body)}`;
  if (!(error instanceof TransportError) && error.cause instanceof Error) return causeOf(error.cause);
  return withoutIds(error.message.replace(/^\w+ "[^"]*": /u, ""));
}
