/**
 * Calls one etcd endpoint at a time, and fails over to the next. A failed call is not repeated, because only the
 * caller knows if that is safe; the exception is an expired token.
 */
import { DecodeError } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import { authenticate, type EtcdMethod } from "../wire/etcd/api.ts";
import { EtcdError, EtcdLeaderChangedError, hasFailure } from "../wire/etcd/errors.ts";

export interface ChannelCall {
  readonly path: string;
  /** See `EtcdMethod.staysOpen`. */
  readonly staysOpen?: boolean | undefined;
  readonly message: Uint8Array;
  readonly metadata: Readonly<Record<string, string>>;
}

/** One connection to an endpoint. All failures are `EtcdError`. */
export interface EtcdChannel {
  /** Sends one message and returns the first response. The timeout includes connecting. */
  call(call: ChannelCall, timeoutMs: number): Promise<Uint8Array>;
  /** Sends one message and keeps the stream open. Ends without an error only when `signal` aborts. */
  stream(call: ChannelCall, signal: AbortSignal): AsyncIterable<Uint8Array>;
  /** Fails the calls in flight. */
  close(): void;
}

export interface EtcdClientDeps {
  readonly endpoints: readonly string[];
  /** Starts connecting. `turn` counts the earlier failovers from this endpoint, and selects one of its addresses. */
  open(endpoint: string, turn: number): EtcdChannel;
  /** Called for each login, so that a changed password file takes effect. Rejects with `EtcdError`. */
  readonly credentials: (() => Promise<{ readonly name: string; readonly password: string }>) | undefined;
  readonly log: Log;
}

/** Long enough for etcd to sync a full request on a slow disk. */
const requestTimeoutMs = 10_000;
/** etcd hashes the password with bcrypt. */
const loginTimeoutMs = 5_000;
/** Makes a member without an etcd leader refuse calls and end its watches. Source: etcd's `rpctypes/md.go`. */
const requireLeader = { hasleader: "true" } as const;

export class EtcdClient {
  readonly #deps: EtcdClientDeps;
  #failoverCount = 0;
  #channel: EtcdChannel | undefined;
  /** Resolves to "" if etcd needs none. All members of a cluster accept it. */
  #token: Promise<string> | undefined;
  #isClosed = false;

  constructor(deps: EtcdClientDeps) {
    this.#deps = deps;
  }

  get endpoints(): readonly string[] {
    return this.#deps.endpoints;
  }

  /** Rejects with `EtcdError`. */
  async call<Q, R>(method: EtcdMethod<Q, R>, request: Q, timeoutMs = requestTimeoutMs): Promise<R> {
    for (let isLast = this.#deps.credentials === undefined; ; isLast = true) {
      const login = this.#login();
      const token = await login;
      try {
        return await this.#send(method, request, { token, timeoutMs });
      } catch (error) {
        // Once authentication is enabled, etcd judges a call without a token by the name in its certificate.
        if (!hasFailure(error, "token") && !(token === "" && hasFailure(error, "setup"))) throw error;
        if (this.#token === login) this.#token = undefined;
        if (isLast) throw error;
      }
    }
  }

  /** Yields responses until `signal` aborts. Rejects with `EtcdError`. */
  async *stream<Q, R>(method: EtcdMethod<Q, R>, request: Q, signal: AbortSignal): AsyncGenerator<R> {
    const metadata = metadataOf(await this.#login());
    const channel = this.#connect();
    const call = { path: method.path, message: method.encode(request), metadata };
    try {
      for await (const bytes of channel.stream(call, signal)) yield method.decode(bytes);
    } catch (error) {
      throw this.#failed(channel, error);
    }
  }

  /** Drops the connection. The next call goes to the next endpoint. */
  failOver(): void {
    if (this.#channel === undefined) return;
    this.#disconnect();
    this.#failoverCount += 1;
  }

  close(): void {
    this.#isClosed = true;
    this.failOver();
  }

  #disconnect(): void {
    this.#channel?.close();
    this.#channel = undefined;
  }

  #connect(): EtcdChannel {
    if (this.#isClosed) throw new EtcdError("unavailable", "the connection to etcd is closed");
    const { length } = this.endpoints;
    const endpoint = this.endpoints[this.#failoverCount % length] ?? "";
    this.#channel ??= this.#deps.open(endpoint, Math.floor(this.#failoverCount / length));
    return this.#channel;
  }

  async #send<Q, R>(
    method: EtcdMethod<Q, R>,
    request: Q,
    { token, timeoutMs }: { readonly token: string; readonly timeoutMs: number },
  ): Promise<R> {
    const channel = this.#connect();
    const { path, staysOpen } = method;
    const call = { path, staysOpen, message: method.encode(request), metadata: metadataOf(token) };
    try {
      return method.decode(await channel.call(call, timeoutMs));
    } catch (error) {
      throw this.#failed(channel, error);
    }
  }

  #failed(channel: EtcdChannel, thrown: unknown): unknown {
    // Calls that the member has forwarded to the former leader would hang, so they fail with the connection. The member
    // stays, because the next endpoint may be that leader.
    if (channel === this.#channel && thrown instanceof EtcdLeaderChangedError) {
      this.#disconnect();
      return thrown;
    }

    const error =
      thrown instanceof DecodeError
        ? new EtcdError("unavailable", `etcd sent an invalid response: ${thrown.message}`, { cause: thrown })
        : thrown;
    if (channel === this.#channel && hasFailure(error, "unavailable", "setup")) {
      this.#deps.log.debug("leaving an etcd endpoint", { error: error.message });
      this.failOver();
      // A simple token names a Raft index. An etcd that was restored waits for that index, and never rejects it.
      if (error.failure === "unavailable") this.#token = undefined;
    }
    return error;
  }

  #login(): Promise<string> {
    this.#token ??= this.#requestToken().catch((error: unknown) => {
      this.#token = undefined;
      throw error;
    });
    return this.#token;
  }

  async #requestToken(): Promise<string> {
    const credentials = await this.#deps.credentials?.();
    if (credentials === undefined) return "";
    try {
      return await this.#send(authenticate, credentials, { token: "", timeoutMs: loginTimeoutMs });
    } catch (error) {
      // Lets an operator configure the servers first, and enable authentication afterwards.
      if (error instanceof EtcdError && error.message.includes("authentication is not enabled")) return "";
      throw error;
    }
  }
}

function metadataOf(token: string): Readonly<Record<string, string>> {
  return token === "" ? requireLeader : { ...requireLeader, token };
}
