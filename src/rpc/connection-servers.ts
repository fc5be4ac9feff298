/** Serves an RPC connection once its type is known: single stream, multiplexed or snapshot. */
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import { hostPort, type Connection } from "../lib/net.ts";
import type { Retention } from "../lib/retention/retention.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import { frameHeaderBytes } from "../wire/yamux/frame.ts";
import type { YamuxOptions } from "../wire/yamux/options.ts";
import { HealthFilter, type HealthFilterField } from "./health-filter.ts";
import { RequestStream, type RequestStreamDeps } from "./request-stream.ts";
import type { RpcService } from "./service.ts";
import { serveSnapshot } from "./snapshot/snapshot-server.ts";
import { IssuedTickets } from "./tickets.ts";
import { UnknownFieldReporter } from "./unknown-fields.ts";
import { YamuxConnection } from "./yamux-connection.ts";
import { ConnectionBudget } from "./connection-budget.ts";
import { SharedBodies } from "./replies/shared-bodies.ts";
import { SentLists } from "./patches/sent-lists.ts";
import type { SnapshotService } from "../ports/snapshots.ts";

const uncheckedBytesMax = 1024 * 1024;
const uncheckedLifetimeMs = 300_000;

export interface ServingLimits {
  /** Maximum concurrent requests per connection. Excess requests get an error that makes clients try another server. */
  readonly requestsPerConnectionMax: number;
  /** Maximum request size; a larger request closes its stream. */
  readonly requestBytesMax: number;
  /** Maximum buffered bytes of incomplete or queued requests. The stream that exceeds it is closed. */
  readonly heldBytesPerConnectionMax: number;
  readonly archiveBytesMax: number;
  readonly yamux: YamuxOptions;
}

export interface ServingDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** Holds the tickets of retained reads, and encoded lists. Without it, no ticket or patch is sent. */
  readonly retention?: Retention | undefined;
  readonly healthFilterField?: HealthFilterField | undefined;
}

export class ConnectionServers {
  readonly #deps: ServingDeps;
  readonly #limits: ServingLimits;
  readonly #writer = new MsgpackWriter();
  readonly #bodies: SharedBodies | undefined;
  readonly #unknownFields: UnknownFieldReporter;
  readonly #healthFilter: HealthFilter;
  readonly #sessions = new Map<Connection, YamuxConnection>();
  #isGoingAway = false;

  constructor(deps: ServingDeps, limits: ServingLimits) {
    this.#deps = deps;
    this.#limits = limits;
    this.#bodies = deps.retention && new SharedBodies(deps.retention);
    this.#unknownFields = new UnknownFieldReporter(deps);
    this.#healthFilter = new HealthFilter(deps.healthFilterField, deps.log);
  }

  /** Serves requests on as many streams as the peer opens. */
  serveMultiplex(service: RpcService, connection: Connection, rest: Uint8Array): void {
    const { clock, log, metrics, retention } = this.#deps;
    const tickets = retention && new IssuedTickets(retention);
    const lists = retention && new SentLists(retention, retention.listBases, metrics);
    const shared = { ...this.#streamDeps(service, connection), tickets, lists };
    const from = hostPort(connection.remote);

    const session = new YamuxConnection(
      {
        connection,
        role: "acceptor",
        clock,
        options: this.#limits.yamux,
        accept: (stream) =>
          new RequestStream(shared, {
            send: (bytes) => stream.send(bytes),
            consume: (byteCount) => stream.consume(byteCount),
            close: () => stream.end(),
          }),
        closed: (problem) => {
          this.#sessions.delete(connection);
          tickets?.close();
          lists?.close();
          this.#bodies?.clear();
          if (problem !== undefined) log.debug("multiplex connection ended", { from, problem });
        },
      },
      rest,
    );

    // Invalid bytes in `rest` have already closed it.
    if (session.isClosed) return;
    this.#sessions.set(connection, session);
    if (this.#isGoingAway) session.goAway();
  }

  /** See `RpcListener.goAway`. */
  goAway(): void {
    this.#isGoingAway = true;
    for (const session of this.#sessions.values()) session.goAway();
  }

  get isGoAwayPending(): boolean {
    return [...this.#sessions.values()].some((session) => session.isGoAwayPending);
  }

  /** Serves requests one after another. */
  serveSingle(service: RpcService, connection: Connection, rest: Uint8Array): void {
    this.#serveSequence(this.#streamDeps(service, connection), connection, { rest });
  }

  /** Serves a caller without a certificate, which needs only one small request. */
  serveUnchecked(service: RpcService, connection: Connection): void {
    const deps = {
      ...this.#streamDeps(service, connection),
      requestBytesMax: uncheckedBytesMax,
      budget: new ConnectionBudget({
        requests: this.#limits.requestsPerConnectionMax,
        heldBytes: uncheckedBytesMax,
      }),
    };
    const deadline = this.#deps.clock.after(uncheckedLifetimeMs, () => connection.destroy());
    this.#serveSequence(deps, connection, { rest: new Uint8Array(0), deadline });
  }

  #serveSequence(
    deps: RequestStreamDeps,
    connection: Connection,
    { rest, deadline }: { readonly rest: Uint8Array; readonly deadline?: Disposable },
  ): void {
    let unconsumedBytes = 0;
    let isEnded = false;
    const stream = new RequestStream(deps, {
      send: (bytes) => connection.write(bytes.subarray(frameHeaderBytes)),
      consume: (byteCount) => {
        unconsumedBytes -= byteCount;
        connection.resume();
      },
      close: () => {
        isEnded = true;
        connection.end();
        // Further input is discarded. A paused connection would never see the peer's close.
        connection.resume();
      },
    });

    const data = (bytes: Uint8Array): void => {
      unconsumedBytes += bytes.length;
      stream.data(bytes);
      // Emulate yamux flow control: stop reading while a request is being served.
      if (!isEnded && unconsumedBytes > this.#limits.yamux.windowBytes) connection.pause();
    };

    connection.handle({
      data,
      ended: () => stream.ended(),
      closed: () => {
        deadline?.[Symbol.dispose]();
        stream.closed();
      },
      drained: () => stream.drained(),
    });
    if (rest.length > 0) data(rest);
  }

  /** Serves a snapshot save or restore. */
  serveSnapshot(snapshots: SnapshotService, connection: Connection, rest: Uint8Array): void {
    const { log, clock } = this.#deps;
    const { archiveBytesMax } = this.#limits;
    serveSnapshot({ connection, rest, snapshots, clock, log, archiveBytesMax });
  }

  #streamDeps(service: RpcService, { remote }: Connection): RequestStreamDeps {
    const { clock, log, metrics, retention } = this.#deps;
    return {
      service,
      tickets: undefined,
      lists: undefined,
      clock,
      senderHost: remote.host,
      retention,
      log,
      metrics,
      unknownFields: this.#unknownFields,
      healthFilter: this.#healthFilter,
      requestBytesMax: this.#limits.requestBytesMax,
      budget: new ConnectionBudget({
        requests: this.#limits.requestsPerConnectionMax,
        heldBytes: this.#limits.heldBytesPerConnectionMax,
      }),
      writer: this.#writer,
      bodies: this.#bodies,
    };
  }
}
