/**
 * Ordered messages between two threads, posted once per event loop iteration. A batch is one flat array, which the
 * runtime clones much faster than nested ones.
 */

interface Port {
  postMessage(batch: unknown, transfer: ArrayBuffer[]): void;
  on(event: "message", listener: (batch: readonly unknown[]) => void): unknown;
}

/** Smaller buffers are cheaper to clone than to transfer. */
const transferBytesMin = 64 * 1024;

export class BatchPort<Out extends readonly unknown[], In extends readonly unknown[]> {
  readonly #port: Port;
  #batch: unknown[] = [];
  /** The batch's large buffers, by their originals. A body that many responses share is copied once. */
  readonly #copies = new Map<Uint8Array, Uint8Array<ArrayBuffer>>();

  constructor(port: Port, receive: (message: In) => void) {
    this.#port = port;
    port.on("message", (batch) => {
      for (let at = 0; at < batch.length;) {
        const end = at + 1 + (batch[at] as number);
        receive(batch.slice(at + 1, end) as unknown as In);
        at = end;
      }
    });
  }

  send(message: Out): void {
    if (this.#batch.length === 0) setImmediate(() => this.#flush());
    this.#batch.push(message.length);
    for (const part of message) this.#batch.push(part instanceof Uint8Array ? this.#detached(part) : part);
  }

  /** Copies a view, because cloning it would clone its whole buffer. */
  #detached(bytes: Uint8Array): Uint8Array {
    if (bytes.length < transferBytesMin) {
      return bytes.length === bytes.buffer.byteLength ? bytes : new Uint8Array(bytes);
    }

    const copy = this.#copies.get(bytes) ?? new Uint8Array(bytes);
    this.#copies.set(bytes, copy);
    return copy;
  }

  #flush(): void {
    const batch = this.#batch;
    const transfer = Array.from(this.#copies.values(), (copy) => copy.buffer);
    this.#batch = [];
    this.#copies.clear();
    this.#port.postMessage(batch, transfer);
  }
}
