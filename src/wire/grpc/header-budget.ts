/**
 * Bounds the decoded headers that the open streams of an HTTP/2 server hold, over all of its connections.
 *
 * One byte can refer to a field of 4 KiB (RFC 7541 section 2.3.2). Go shares that field among streams, while the
 * runtimes copy it for each and keep it until the stream closes. SETTINGS_MAX_HEADER_LIST_SIZE limits only one stream.
 */
import { must } from "../../lib/assert.ts";

/** HTTP/2 counts this many bytes for each field, besides its name and value (RFC 9113 section 6.5.2). */
export const fieldOverheadBytes = 32;
/** Each stream may always hold this much, so that no client can cause an ordinary call to fail. */
const exemptHeaderBytes = 4 * 1024;

export interface HeaderHolder {
  readonly address: string;
  readonly connection: object;
  readonly stream: { once(event: "close", listener: () => void): unknown };
  /** Must reset the stream. */
  evict(): void;
}

interface Share<Key, Part> {
  bytes: number;
  readonly parts: Map<Key, Part>;
}

type ConnectionShare = Share<HeaderHolder, number>;
type ClientShare = Share<object, ConnectionShare>;

/** Returns the bytes that count toward the budget. `fields` alternates names and values. */
export function excessHeaderBytes(fields: readonly string[]): number {
  let bytes = (fields.length / 2) * fieldOverheadBytes;
  for (const text of fields) bytes += text.length;
  return Math.max(0, bytes - exemptHeaderBytes);
}

export class HeaderBudget {
  readonly #bytesMax: number;
  readonly #clients = new Map<string, ClientShare>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /**
   * Charges `bytes` until the stream closes. A full budget evicts the oldest streams of the largest connection of the
   * largest client. Returns false if that is the holder's own connection.
   */
  admit(holder: HeaderHolder, bytes: number): boolean {
    this.#charge(holder, bytes);

    while (this.#bytes > this.#bytesMax) {
      const [first] = largest(largest(this.#clients).parts).parts.keys();
      const oldest = must(first, "an empty share is removed");
      if (oldest.connection === holder.connection) {
        this.#charge(holder, 0);
        return false;
      }
      this.#charge(oldest, 0);
      oldest.evict();
    }

    holder.stream.once("close", () => this.#charge(holder, 0));
    return true;
  }

  #charge(holder: HeaderHolder, bytes: number): void {
    const client: ClientShare = this.#clients.get(holder.address) ?? { bytes: 0, parts: new Map() };
    const connection: ConnectionShare = client.parts.get(holder.connection) ?? { bytes: 0, parts: new Map() };
    const growth = bytes - (connection.parts.get(holder) ?? 0);
    connection.bytes += growth;
    client.bytes += growth;
    this.#bytes += growth;

    connection.parts.set(holder, bytes);
    client.parts.set(holder.connection, connection);
    this.#clients.set(holder.address, client);

    if (bytes === 0) connection.parts.delete(holder);
    if (connection.bytes === 0) client.parts.delete(holder.connection);
    if (client.bytes === 0) this.#clients.delete(holder.address);
  }
}

function largest<T extends { readonly bytes: number }>(shares: ReadonlyMap<unknown, T>): T {
  let found: T | undefined;
  for (const share of shares.values()) if (share.bytes >= (found?.bytes ?? 0)) found = share;
  return must(found, "a full budget has a holder");
}
