/**
 * Send queue for a UDP socket that sends in batches, possibly partially.
 *
 * The kernel stops at a full buffer, at an unsendable datagram, or at a pending ICMP error from an earlier datagram.
 * Other peers must not lose datagrams because of that, so sending resumes where it stopped. Source: sendmmsg(2),
 * udp(7).
 */

/** The part of a socket that the queue uses. */
export interface BatchSender {
  /** Takes flat triples of bytes, port and host. Returns the number sent. Throws if the first failed. */
  sendMany(fields: readonly (Uint8Array | number | string)[]): number;
}

/** Maximum datagrams queued while the kernel's buffer is full. The oldest are dropped, as on a congested link. */
const waitingMax = 8192;
/** Maximum datagrams per call. */
const batchMax = 512;
/** Attempts before a datagram is dropped. Earlier failures may be pending errors of other datagrams. */
const attemptsMax = 8;
const fieldsEach = 3;

export class DatagramQueue {
  readonly #sender: BatchSender;
  #fields: (Uint8Array | number | string)[] = [];

  constructor(sender: BatchSender) {
    this.#sender = sender;
  }

  get isEmpty(): boolean {
    return this.#fields.length === 0;
  }

  add(bytes: Uint8Array, port: number, host: string): void {
    this.#fields.push(bytes, port, host);
  }

  /** Sends as many datagrams as the kernel's buffer accepts. */
  flush(): void {
    const fields = this.#fields;
    this.#fields = [];
    let at = 0;
    while (at < fields.length) {
      const sent = this.#send(fields.slice(at, at + batchMax * fieldsEach));
      if (sent === 0) break;
      at += sent * fieldsEach;
    }
    if (at < fields.length) {
      this.#fields = fields.slice(Math.max(at, fields.length - waitingMax * fieldsEach));
    }
  }

  /** Returns the number of datagrams sent or dropped, or 0 if the buffer is full. */
  #send(fields: readonly (Uint8Array | number | string)[]): number {
    try {
      return this.#sender.sendMany(fields);
    } catch {
      // The first failed, or one is invalid. Retry the first alone.
    }
    const first = fields.slice(0, fieldsEach);
    for (let attempt = 1; attempt < attemptsMax; attempt += 1) {
      try {
        return this.#sender.sendMany(first);
      } catch {
        // A pending error is reported only once, so the next attempt may succeed.
      }
    }
    return 1;
  }
}
