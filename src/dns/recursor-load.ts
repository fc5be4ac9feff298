/** Tracks one recursor's pending queries, and detects that it has stopped responding. */

/** Maximum number of new queries in flight to one recursor; each uses its own socket. */
const pendingMax = 512;
/** Queries in flight to a silent recursor, which find out when it returns. */
const probesMax = 32;
/** Time without any response after which a recursor with `probesMax` pending queries counts as silent. */
const silenceMs = 250;

export class RecursorLoad {
  #pendingCount = 0;
  /** Send time of the first query since the last response. */
  #waitingSinceMs: number | undefined;

  /** A query that another recursor has failed gets extra room, since many time out together. */
  hasRoom(isRetry: boolean): boolean {
    return this.#pendingCount < (isRetry ? 2 : 1) * pendingMax;
  }

  /** A "suspect" recursor keeps its place with a short head start. A "silent" one is asked last. */
  state(nowMs: number, timeoutMs: number): "responsive" | "suspect" | "silent" {
    const waitedMs = nowMs - (this.#waitingSinceMs ?? nowMs);
    if (this.#pendingCount >= probesMax && waitedMs >= silenceMs) return "silent";
    return waitedMs >= timeoutMs ? "suspect" : "responsive";
  }

  /** Counts a query until disposed. */
  begin(nowMs: number): Disposable {
    this.#pendingCount += 1;
    this.#waitingSinceMs ??= nowMs;
    return { [Symbol.dispose]: () => void (this.#pendingCount -= 1) };
  }

  responded(): void {
    this.#waitingSinceMs = undefined;
  }
}
