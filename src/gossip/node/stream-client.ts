/**
 * Outbound TCP requests: dial, send one message, read one response.
 *
 * Every request ends within its timeout. `close` aborts those in flight.
 */
import type { Clock } from "../../lib/clock.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Connection, Net, NetAddress } from "../../lib/net.ts";
import type { StreamMessage } from "../../wire/gossip/messages.ts";
import type { GossipSecurity } from "../../wire/gossip/packet-codec.ts";
import { encodeStream, StreamAssembler } from "../../wire/gossip/stream-codec.ts";
import { dialText, readText } from "./network-text.ts";

/** Result of a request. */
export type StreamResponse =
  | { readonly kind: "answered"; readonly message: StreamMessage }
  /** The dial failed. */
  | { readonly kind: "unreached"; readonly text: string }
  /** Connected, but received no valid response. */
  | { readonly kind: "broken"; readonly text: string };

export interface StreamCall {
  readonly to: NetAddress;
  /** Name of the target node, if known. */
  readonly node?: string | undefined;
  readonly message: StreamMessage;
  readonly timeoutMs: number;
}

export interface StreamClientDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** Called for each request, because keys may change. */
  readonly security: () => GossipSecurity;
  /** Source address, so that peers see the one they know. If absent, the OS chooses. */
  readonly localHost: string | undefined;
}

export class StreamClient {
  readonly #deps: StreamClientDeps;
  readonly #open = new Set<Connection>();
  #isClosed = false;

  constructor(deps: StreamClientDeps) {
    this.#deps = deps;
  }

  /** Never rejects. */
  async call({ to, node, message, timeoutMs }: StreamCall): Promise<StreamResponse> {
    const { net, clock, metrics, security, localHost } = this.#deps;
    const deadlineMs = clock.monotonicMs() + timeoutMs;
    let connection: Connection;
    try {
      const local = localHost === undefined ? {} : { localHost };
      const options = { timeoutMs, ...local, ...(node === undefined ? {} : { node }) };
      connection = await net.connect(to, options);
    } catch (error) {
      return { kind: "unreached", text: dialText(to, error) };
    }
    if (this.#isClosed) {
      connection.destroy();
      return { kind: "broken", text: "the node was shut down" };
    }
    metrics.count("memberlist.tcp.connect");
    const bytes = encodeStream(security(), message, "dialler");
    metrics.count("memberlist.tcp.sent", bytes.length);
    const reading = this.#read(connection, deadlineMs - clock.monotonicMs());
    connection.write(bytes);
    return reading;
  }

  /** Returns a client that `close` of this one does not affect. */
  fork(): StreamClient {
    return new StreamClient(this.#deps);
  }

  /** Aborts in-flight requests and fails later ones. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#open) connection.destroy();
  }

  #read(connection: Connection, timeoutMs: number): Promise<StreamResponse> {
    const assembler = new StreamAssembler(this.#deps.security(), "listener");
    this.#open.add(connection);
    return new Promise((resolve) => {
      const finish = (response: StreamResponse): void => {
        timer[Symbol.dispose]();
        this.#open.delete(connection);
        connection.destroy();
        resolve(response);
      };
      const broken = (error: unknown): void => finish({ kind: "broken", text: readText(connection, error) });
      const timer = this.#deps.clock.after(Math.max(0, timeoutMs), () => broken("timeout"));
      connection.handle({
        data: (bytes) => {
          const progress = assembler.feed(bytes);
          if (progress.kind === "message") finish({ kind: "answered", message: progress.message });
          else if (progress.kind === "failed") finish({ kind: "broken", text: progress.text });
        },
        ended: () => finish({ kind: "broken", text: assembler.isEmpty ? "EOF" : "unexpected EOF" }),
        closed: broken,
      });
    });
  }
}
