/**
 * Decides whether HTTP threads pay off. A request through a thread takes longer and costs more CPU time in total, so
 * they serve only while several connections together keep the agent busy.
 *
 * Every thread counts into shared words. The main thread evaluates them once per window.
 */

const word = { window: 0, requests: 1, connections: 2, isBusy: 16 };
export const loadWindowMs = 250;
/** Thresholds per window. */
const busyRequestsMin = 250;
const busyConnectionsMin = 4;
/** Busy ends after this many windows in a row below a threshold. */
const quietWindowsMin = 8;
/** Requests that a thread counts locally before it writes the shared word. */
const requestsPerWrite = 16;
/** A TLS handshake costs as much as this many requests. */
const handshakeRequests = 20;

export class LoadMeter {
  readonly words: Int32Array;
  #requestCount = 0;
  #quietWindows = 0;

  constructor(words: Int32Array = new Int32Array(new SharedArrayBuffer(4 * (word.isBusy + 1)))) {
    this.words = words;
  }

  get isBusy(): boolean {
    return Atomics.load(this.words, word.isBusy) === 1;
  }

  /** Returns a function that counts the requests of one connection. */
  connection(): () => void {
    let lastWindow = -1;
    return () => {
      const window = Atomics.load(this.words, word.window);
      if (window !== lastWindow) Atomics.add(this.words, word.connections, 1);
      lastWindow = window;
      this.#requestCount += 1;
      if (this.#requestCount % requestsPerWrite === 0) {
        Atomics.add(this.words, word.requests, requestsPerWrite);
      }
    };
  }

  /** Counts a handshake. A burst takes effect at once, because a TLS connection cannot move later. */
  handshake(): void {
    Atomics.add(this.words, word.connections, 1);
    Atomics.add(this.words, word.requests, handshakeRequests);
    if (this.#isAboveThresholds()) this.setBusy();
  }

  setBusy(): void {
    this.#quietWindows = 0;
    Atomics.store(this.words, word.isBusy, 1);
  }

  /** Ends a window. Main thread only. */
  evaluate(): void {
    if (this.#isAboveThresholds()) this.setBusy();
    else if ((this.#quietWindows += 1) >= quietWindowsMin) Atomics.store(this.words, word.isBusy, 0);
    Atomics.store(this.words, word.requests, 0);
    Atomics.store(this.words, word.connections, 0);
    Atomics.add(this.words, word.window, 1);
  }

  #isAboveThresholds(): boolean {
    return (
      Atomics.load(this.words, word.requests) >= busyRequestsMin &&
      Atomics.load(this.words, word.connections) >= busyConnectionsMin
    );
  }
}
