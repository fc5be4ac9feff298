/** Executes the effects of a `PeerSession` on its gRPC stream. */
import type { Clock } from "../../lib/clock.ts";
import { unreachable } from "../../lib/assert.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log, LogFields } from "../../lib/log.ts";
import { ReplicationMessage, type DialerInfo } from "../../wire/peering/stream.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import type { PeerExports, PeerImports } from "./deps.ts";
import { PeerSession, type ReceivedResource, type SessionEffect } from "./session.ts";
import type { StreamTracker } from "./tracker.ts";

/** Maximum in-flight imports, which are batched into the Raft log. */
const storingMax = 256;
const probeTimeoutMs = 2_000;
const done = Promise.resolve();

export const replicationMessage = structMessage(ReplicationMessage);

export interface StreamDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly tracker: StreamTracker;
  readonly exports: PeerExports;
  readonly imports: PeerImports;
  /** Marks a peering as terminated by the peer. Rejects if the Raft proposal fails. */
  terminate(id: string): Promise<void>;
}

/** An open gRPC stream, positioned at the session's first message. */
export interface OpenedCall {
  readonly peering: Peering;
  /** See `SessionFacts`. */
  readonly remoteId: string;
  readonly messages: AsyncIterable<Uint8Array>;
  send(message: Uint8Array): Promise<void>;
  /** Half-closes the stream. No-op on the accepting side, whose owner can only end the whole call. */
  finish(): void;
  /** Present on the accepting side. */
  readonly inbound?: { readonly dialer: DialerInfo; ping(onAck: () => void): void };
}

export class RunningStream {
  readonly #deps: StreamDeps;
  readonly #call: OpenedCall;
  readonly #session: PeerSession;
  #settle: (error: Error | undefined) => void = () => undefined;
  /** Cancels the export watches. */
  readonly #following = new AbortController();
  readonly #storing = new Set<Promise<void>>();
  #terminated: Promise<void> = Promise.resolve();
  #timer: { readonly atMs: number; readonly handle: Disposable } | undefined;
  #probe: ReturnType<typeof Promise.withResolvers<boolean>> | undefined;

  constructor(deps: StreamDeps, call: OpenedCall) {
    this.#deps = deps;
    this.#call = call;
    this.#session = new PeerSession({ remoteId: call.remoteId, nowMs: deps.clock.monotonicMs() });
  }

  /** The remote end of an inbound stream; `undefined` once the stream is over. */
  get dialer(): DialerInfo | undefined {
    return this.#session.wakeAtMs === undefined ? undefined : this.#call.inbound?.dialer;
  }

  /** Pings the dialer. Returns false if it stays silent or the stream ends. Concurrent calls share one ping. */
  async probe(): Promise<boolean> {
    if (this.#probe !== undefined) return this.#probe.promise;
    const probe = Promise.withResolvers<boolean>();
    this.#probe = probe;
    using _ = this.#deps.clock.after(probeTimeoutMs, () => probe.resolve(false));
    this.#call.inbound?.ping(() => probe.resolve(true));
    const isAlive = await probe.promise;
    this.#probe = undefined;
    return isAlive;
  }

  /** Settles once all received resources are stored. */
  async stored(): Promise<void> {
    await Promise.all(this.#storing);
  }

  /** Settles when the stream ends; rejects unless it closed gracefully. */
  run(): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#settle = (error) => (error === undefined ? resolve() : reject(error));
      this.#deps.imports.begin(this.#call.peering);
      void this.#execute(this.#session.begin());
      void this.#read();
    });
  }

  /** Handles the local deletion of the peering. */
  delete(): void {
    void this.#execute(this.#session.delete(this.#deps.clock.monotonicMs()));
  }

  fail(error: Error): void {
    void this.#execute(this.#session.fail(error));
  }

  async #read(): Promise<void> {
    try {
      for await (const bytes of this.#call.messages) {
        // On a slow link, the ping's ACK waits behind these messages.
        this.#probe?.resolve(true);
        const message = replicationMessage.decode(bytes);
        void this.#execute(this.#session.receive(message, this.#deps.clock.monotonicMs()));
        // Backpressure applies to imports only. Waiting on sends could deadlock both sides.
        if (this.#storing.size >= storingMax) await Promise.race(this.#storing);
      }
      void this.#execute(this.#session.closed(undefined));
    } catch (error) {
      void this.#execute(this.#session.closed(errorOf(error)));
    }
  }

  /** Starts all effects in order and settles when more may be sent. Never rejects. */
  async #execute(effects: readonly SessionEffect[]): Promise<void> {
    const waits = effects.map((effect) => this.#begin(effect));
    this.#scheduleTimer();
    await Promise.all(waits);
  }

  #begin(effect: SessionEffect): Promise<void> {
    switch (effect.kind) {
      case "send":
        return this.#call.send(replicationMessage.encode(effect.message));
      case "follow":
        void this.#follow(effect.url);
        return done;
      case "store":
        this.#store(effect.received);
        return done;
      case "terminate":
        this.#terminated = this.#terminate();
        return done;
      case "note":
        this.#deps.tracker.record(this.#call.peering.ID, effect.event);
        if (effect.event.kind === "connected") this.#log("info", "peering stream established", {});
        return done;
      case "drain":
        this.#following.abort();
        this.#call.finish();
        return done;
      case "end":
        this.#end(effect.error);
        return done;
      default:
        return unreachable(effect);
    }
  }

  async #follow(url: string): Promise<void> {
    const { signal } = this.#following;
    try {
      for await (const resource of this.#deps.exports.follow(this.#call.peering, url, signal)) {
        await this.#execute(this.#session.publish(resource));
        if (signal.aborted) return;
      }
    } catch (error) {
      this.fail(errorOf(error));
    }
  }

  #store(received: ReceivedResource): void {
    const storing = this.#put(received).finally(() => this.#storing.delete(storing));
    this.#storing.add(storing);
  }

  async #put(received: ReceivedResource): Promise<void> {
    const problem = await this.#deps.imports.put(this.#call.peering, received.resource).then(
      () => undefined,
      (error: unknown) => messageOf(error),
    );
    const { url, id } = received.resource;
    if (problem !== undefined) {
      this.#log("error", "failed to store a resource of a peer", { url, id, error: problem });
    }
    void this.#execute(this.#session.stored(received, problem));
  }

  async #terminate(): Promise<void> {
    await this.stored();
    this.#log("info", "the peer deleted the peering: removing imported data", {});
    try {
      await this.#deps.terminate(this.#call.peering.ID);
    } catch (error) {
      this.#log("error", "failed to mark a peering as terminated", { error: messageOf(error) });
    }
  }

  #end(error: Error | undefined): void {
    // The dialing side logs this itself, with its retry.
    if (error !== undefined && this.#call.remoteId === "") {
      this.#log("warn", "peering stream ended", { reason: error.message });
    }
    this.#following.abort();
    this.#timer?.handle[Symbol.dispose]();
    this.#probe?.resolve(false);
    // Record the termination first, or the caller would redial.
    void this.#terminated.then(() => this.#settle(error));
  }

  #log(level: "info" | "warn" | "error", message: string, fields: LogFields): void {
    this.#deps.log[level](message, { peer: this.#call.peering.Name, ...fields });
  }

  /** Schedules the session's next timer. */
  #scheduleTimer(): void {
    const atMs = this.#session.wakeAtMs;
    if (atMs === this.#timer?.atMs) return;
    this.#timer?.handle[Symbol.dispose]();
    this.#timer = undefined;
    if (atMs === undefined) return;
    const { clock } = this.#deps;
    const handle = clock.after(Math.max(0, atMs - clock.monotonicMs()), () => {
      this.#timer = undefined;
      void this.#execute(this.#session.clock(clock.monotonicMs()));
    });
    this.#timer = { atMs, handle };
  }
}

function errorOf(thrown: unknown): Error {
  return thrown instanceof Error ? thrown : new Error(String(thrown));
}
