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
  #transfer: ArrayBuffer[] = [];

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
    const isLarge = bytes.length >= transferBytesMin;
    if (!isLarge && bytes.length === bytes.buffer.byteLength) return bytes;
    const copy = new Uint8Array(bytes);
    if (isLarge) this.#transfer.push(copy.buffer);
    return copy;
  }

  #flush(): void {
    const [batch, transfer] = [this.#batch, this.#transfer];
    this.#batch = [];
    this.#transfer = [];
    this.#port.postMessage(batch, transfer);
  }
}
