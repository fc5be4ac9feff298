/**
 * Connection pool with one multiplexed connection per (node name, address).
 *
 * Each RPC borrows an idle stream or opens a new one. A failed connection is dropped, and the next RPC redials. The
 * pool never retries: only the caller knows whether that is safe. Source: protocol reference, RPC section 1.
 */
import { sizeLimits } from "../domain/size-limits.ts";
import type { Clock } from "../lib/clock.ts";
import { hostPort, type Connection, type Net, type NetAddress } from "../lib/net.ts";
import { Retention } from "../lib/retention/retention.ts";
import { MsgpackWriter } from "../wire/msgpack/writer.ts";
import {
  dialError,
  gettingClientPrefix,
  RpcAbandonedError,
  RpcConnectionError,
} from "../wire/rpc/error-text.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import type { Dependency } from "../wire/rpc/dependency.ts";
import { isSteady } from "../wire/rpc/freshness.ts";
import { statusRaftStats } from "../wire/rpc/status-methods.ts";
import { defaultYamuxOptions, type YamuxOptions } from "../wire/yamux/options.ts";
import type { ClientStream } from "./client-stream.ts";
import type { RoundTrip } from "./failover/round-trip.ts";
import type { OriginHeader } from "./origins.ts";
import { PoolConnection } from "./pool-connection.ts";
import { ReplyDecoder } from "./replies/reply-decoder.ts";
import { rpcType } from "../wire/rpc/rpc-type.ts";
import type { RpcServer } from "./service.ts";
import type { HeldListsDeps, ListCall } from "./patches/held-lists.ts";
import type { ListRequest } from "./patches/rows.ts";
import { makingCallPrefix } from "../domain/errors/code.ts";

export interface RpcPoolOptions {
  readonly dialTimeoutMs: number;
  /** Closes connections after this long without use. */
  readonly idleTimeoutMs: number;
  /** Idle streams kept for reuse on each connection. */
  readonly idleStreamsMax: number;
  /** Default RPC timeout: `rpc_client_timeout`. */
  readonly callTimeoutMs: number;
  /** Maximum response size; a larger response resets its stream. */
  readonly responseBytesMax: number;
  readonly yamux: YamuxOptions;
}

const commonOptions = {
  dialTimeoutMs: 10_000,
  callTimeoutMs: 60_000,
  responseBytesMax: sizeLimits.rpcReply.max,
  yamux: defaultYamuxOptions,
} as const;
/** Source: protocol reference, RPC section 1; the response size limit is ours. */
export const serverPoolOptions: RpcPoolOptions = {
  ...commonOptions,
  idleTimeoutMs: 120_000,
  idleStreamsMax: 64,
};
export const clientPoolOptions: RpcPoolOptions = {
  ...commonOptions,
  idleTimeoutMs: 127_000,
  idleStreamsMax: 32,
};

export type DialByName = (
  server: RpcServer,
  firstByte: number,
  timeoutMs: number,
) => Promise<Connection> | undefined;

export interface RpcPoolDeps {
  readonly net: Net;
  /**
   * Dials a server that has no directly reachable address, selecting the protocol `firstByte`. Returns `undefined` for
   * other servers.
   */
  readonly byName?: DialByName | undefined;
  readonly clock: Clock;
  /** The agent's budget. Defaults to a separate one. */
  readonly retention?: Retention | undefined;
  /** Defers a flush until pending I/O is handled, to batch writes: `setImmediate`. */
  readonly defer?: (run: () => void) => void;
  /** Without it, no request has the headers `Origin` and `Trace`. */
  readonly originHeader?: OriginHeader;
}

export interface PoolCall<Q, R> {
  readonly method: RpcMethod<Q, R>;
  readonly request: Q;
  readonly signal?: AbortSignal | undefined;
  /** Default: the pool's `callTimeoutMs`. */
  readonly timeoutMs?: number | undefined;
  /** Makes it a retained read. Called before the RPC resolves, if the server supports that. */
  readonly onDependency?: ((dependency: Dependency) => void) | undefined;
  readonly handle?: CallHandle;
}

/** Ends a call early, without the cost of an `AbortController` for each. */
export interface CallHandle {
  /** Set by the transport. Rejects the call with `RpcAbandonedError`. */
  abandon: (() => void) | undefined;
}

interface Route {
  readonly server: RpcServer;
  readonly connection: PoolConnection;
  readonly stream: ClientStream;
}

interface PendingDial {
  readonly made: Promise<PoolConnection>;
  /** Rejects everyone waiting for the dial. */
  readonly giveUp: () => void;
}

/** Short dial timeout for a server that was declared dead, but may still be alive. */
const lostDialTimeoutMs = 1_000;

export class RpcPool {
  readonly #deps: RpcPoolDeps;
  readonly #options: RpcPoolOptions;
  readonly #connections = new Map<string, PoolConnection>();
  readonly #dialling = new Map<string, PendingDial>();
  /** host:port of servers declared dead. */
  readonly #lost = new Set<string>();
  readonly #writer = new MsgpackWriter();
  readonly #replies: ReplyDecoder;
  readonly #lists: HeldListsDeps;
  #seq = 0;
  #isClosed = false;

  constructor(deps: RpcPoolDeps, options: RpcPoolOptions) {
    this.#deps = deps;
    this.#options = options;
    const { clock, retention = new Retention() } = deps;
    this.#lists = { clock, retention, bases: retention.listBases, siblings: new Set() };
    this.#replies = new ReplyDecoder(clock, retention);
  }

  get retention(): Retention {
    return this.#lists.retention;
  }

  get connectionCount(): number {
    return this.#connections.size;
  }

  /**
   * Sends an RPC. Rejects with the server's error (`RpcError`, `PermissionDeniedError`), `RpcConnectionError` or
   * `RpcTimeoutError`. Each message is prefixed with the step that failed on this hop.
   */
  call<Q, R>(server: RpcServer, call: PoolCall<Q, R>): Promise<R> {
    const connection = this.#connections.get(keyOf(server));
    const stream = connection?.take(call.request);
    if (connection !== undefined && stream !== undefined) {
      return this.#callOn({ server, connection, stream }, call);
    }
    // A read that has to dial first is not retained.
    return this.#route(server, call).then((route) =>
      this.#callOn(route, { ...call, onDependency: undefined }),
    );
  }

  #callOn<Q, R>(route: Route, call: PoolCall<Q, R>): Promise<R> {
    return call.method.list === undefined ? this.#send(route, call) : this.#readList(route, call, true);
  }

  /** Reads again, without a base and without waiting, if a patch does not fit. */
  async #readList<Q, R>(route: Route, call: PoolCall<Q, R>, usesBase: boolean): Promise<R> {
    const { lists } = route.connection;
    const listCall = lists.begin(
      call.method as RpcMethod<unknown, unknown>,
      call.request as ListRequest,
      usesBase,
    );

    try {
      const completing = lists.complete(listCall, await this.#send(route, call, listCall));
      const reply = completing instanceof Promise ? await completing : completing;
      if (reply !== undefined) return reply;
    } finally {
      lists.end(listCall);
    }

    if (!usesBase) {
      throw new RpcConnectionError(`${makingCallPrefix}the list does not match its header`, {
        mayHaveArrived: true,
      });
    }
    const request = { ...call.request, MinQueryIndex: 0 };
    return this.#readList(await this.#route(route.server, call), { ...call, request }, false);
  }

  #send<Q, R>({ server, connection, stream }: Route, call: PoolCall<Q, R>, listCall?: ListCall): Promise<R> {
    const { request, onDependency, handle } = call;
    const { job } = call.method;
    const origin = this.#deps.originHeader?.(server, job?.address ?? "");
    this.#seq += 1;
    const seq = this.#seq;
    if (handle !== undefined) handle.abandon = () => stream.abandon(seq);

    return stream.call({
      method: call.method,
      request,
      seq,
      origin,
      traceId: origin === undefined ? undefined : job?.trace?.source.traceId,
      signal: call.signal,
      timeoutMs: call.timeoutMs ?? this.#options.callTimeoutMs,
      base: listCall?.named?.id,
      listCall,
      onTicket:
        onDependency &&
        ((ticket) => {
          const dependency = connection.dependencyOf(ticket, request);
          onDependency(listCall === undefined ? dependency : connection.lists.keptBy(dependency, listCall));
        }),
    });
  }

  /** Reports whether the server responds, and has been current for a while. Never rejects. */
  poll(server: RpcServer): Promise<boolean> {
    return this.call(server, { method: statusRaftStats, request: {} }).then(isSteady, () => false);
  }

  /** Sends a yamux ping. The response advances `lastReceivedMs`, and a failed dial does not. */
  ping(server: RpcServer): void {
    this.#connection(server).then(
      (connection) => connection.ping(),
      () => undefined,
    );
  }

  /** Resolves to true when bytes next arrive from the server, or to false if its connection or the dial fails. */
  nextReceive(server: RpcServer): Promise<boolean> {
    return this.#connection(server).then(
      (connection) => connection.nextReceive(),
      () => false,
    );
  }

  /** Returns the open connection to the server, if there is one. */
  connectionOf(server: RpcServer): { close(): void } | undefined {
    return this.#connections.get(keyOf(server));
  }

  /** Returns when bytes last arrived on the open connection to the server, or `-Infinity`. */
  lastReceivedMs(server: RpcServer): number {
    return this.#connections.get(keyOf(server))?.lastReceivedMs ?? -Infinity;
  }

  /** Returns the estimate of the open connection to the server, if that has a sample. */
  roundTrip(server: RpcServer): RoundTrip | undefined {
    return this.#connections.get(keyOf(server))?.roundTrip;
  }

  /** Opens a dedicated connection and sends the type byte. Rejects with `RpcConnectionError`. */
  async dial(server: RpcServer, firstByte: number): Promise<Connection> {
    try {
      const isLost = this.#lost.has(hostPort(server.rpc));
      const timeoutMs = isLost ? lostDialTimeoutMs : this.#options.dialTimeoutMs;
      const named = this.#deps.byName?.(server, firstByte, timeoutMs);
      if (named !== undefined) return await named;
      const connection = await this.#deps.net.connect(server.rpc, {
        timeoutMs,
        ...(server.datacenter === undefined ? {} : { datacenter: server.datacenter }),
      });
      connection.write(Uint8Array.of(firstByte));
      return connection;
    } catch (error) {
      throw dialError(hostPort(server.rpc), error);
    }
  }

  /** Resets the connection to a silent server. That fails its RPCs, and discards the bytes that have not reached it. */
  discard(server: RpcServer): void {
    this.#connections.get(keyOf(server))?.discard();
  }

  /** Marks a server as dead: discards its in-flight RPCs immediately and shortens its dial timeout. */
  lost(at: NetAddress): void {
    const address = hostPort(at);
    this.#lost.add(address);
    const isThere = ([key]: readonly [string, unknown]): boolean => key.endsWith(`\0${address}`);
    for (const [, connection] of [...this.#connections].filter(isThere)) connection.discard();
    for (const [, dialling] of [...this.#dialling].filter(isThere)) dialling.giveUp();
  }

  /** Marks a server as alive again. */
  found(at: NetAddress): void {
    this.#lost.delete(hostPort(at));
  }

  /** Closes every connection and fails in-flight RPCs. */
  close(): void {
    this.#isClosed = true;
    for (const connection of this.#connections.values()) connection.close();
  }

  async #route(
    server: RpcServer,
    { handle, request }: Pick<PoolCall<unknown, unknown>, "handle" | "request">,
  ): Promise<Route> {
    const connect = (): Promise<PoolConnection> => orAbandoned(this.#connection(server), handle);
    const connection = await connect();
    const stream = connection.take(request);
    if (stream !== undefined) return { server, connection, stream };

    // The server has sent a go-away, or the connection closed right after the dial. Retry once on a new one.
    this.#forget(server, connection);
    const second = await connect();
    const again = second.take(request);
    if (again !== undefined) return { server, connection: second, stream: again };

    throw new RpcConnectionError(`${gettingClientPrefix}failed to start stream: session shutdown`, {
      mayHaveArrived: false,
    });
  }

  #connection(server: RpcServer): Promise<PoolConnection> {
    const key = keyOf(server);
    const open = this.#connections.get(key);
    if (open !== undefined) return Promise.resolve(open);
    const known = this.#dialling.get(key);
    if (known !== undefined) return known.made;

    const givenUp = Promise.withResolvers<never>();
    let isGivenUp = false;
    const giveUp = (): void => {
      isGivenUp = true;
      const text = `${gettingClientPrefix}failed to get conn: dial tcp ${hostPort(server.rpc)}: the server has failed`;
      givenUp.reject(new RpcConnectionError(text, { mayHaveArrived: false }));
    };

    const dialled = this.#dial(server).then((connection) => {
      // A dial that was given up on must not replace the connection of a later one.
      if (isGivenUp || this.#isClosed) connection.close();
      else this.#connections.set(key, connection);
      return connection;
    });
    const made = Promise.race([dialled, givenUp.promise]).finally(() => this.#dialling.delete(key));
    this.#dialling.set(key, { made, giveUp });
    return made;
  }

  async #dial(server: RpcServer): Promise<PoolConnection> {
    const { clock, defer } = this.#deps;
    const { yamux, idleStreamsMax, idleTimeoutMs, responseBytesMax } = this.#options;
    const connection = await this.dial(server, rpcType.multiplex);
    return new PoolConnection({
      connection,
      clock,
      yamux,
      defer,
      idleStreamsMax,
      idleTimeoutMs,
      responseBytesMax,
      writer: this.#writer,
      lists: this.#lists,
      replies: this.#replies,
      closed: (self) => this.#forget(server, self),
    });
  }

  #forget(server: RpcServer, connection: PoolConnection): void {
    const key = keyOf(server);
    if (this.#connections.get(key) === connection) this.#connections.delete(key);
  }
}

/** Lets the handle end the wait for a step that precedes the request. */
export function orAbandoned<T>(step: Promise<T>, handle: CallHandle | undefined): Promise<T> {
  return new Promise((resolve, reject) => {
    if (handle !== undefined) handle.abandon = () => reject(new RpcAbandonedError({ mayHaveArrived: false }));
    step.then(resolve, reject);
  });
}

function keyOf({ name, rpc }: RpcServer): string {
  return `${name}\0${hostPort(rpc)}`;
}
