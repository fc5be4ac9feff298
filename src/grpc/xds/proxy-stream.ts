/** One proxy's xDS stream: turns requests and proxy state updates into responses. */
import {
  afterWork,
  asSliced,
  isSliced,
  startWork,
  type MaybeSliced,
  type SlicedWork,
  unlessEnded,
} from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, messageOf, decodeProblem } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import { restAfter } from "../../mesh/build-pace.ts";
import { providersNamedIn } from "../../mesh/envoy-rules/jwt-provider.ts";
import { EscapeHatchError } from "../../mesh/envoy/escape-hatch.ts";
import { ExtensionError } from "../../mesh/envoy/extensions/usable.ts";
import { findGaps, type Gaps } from "../../mesh/envoy/gaps.ts";
import { Memo } from "../../mesh/envoy/memo.ts";
import type { Receiver } from "../../mesh/envoy/receiver.ts";
import { buildResources } from "../../mesh/envoy/resources-of.ts";
import { resourceTypes, type ResourceKind } from "../../mesh/envoy/resources.ts";
import type { ProxyState } from "../../mesh/proxy-state.ts";
import type { GrpcCall } from "../../rpc/grpc/grpc-call.ts";
import { reply } from "../service.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import { encodeResource } from "./long-resources.ts";
import { readDelta, readSotw, writeDelta, writeSotw } from "./messages.ts";
import type { DiscoveryRequest, ProxyNode } from "./messages.ts";
import { nackReason } from "./nack.ts";
import { type EncodeMessage, versioned, type SharedResources, type Versioned } from "./resources.ts";
import { Session } from "./session.ts";
import type { Resource } from "./subscription.ts";

export interface StreamDeps {
  readonly call: GrpcCall;
  readonly encode: EncodeMessage;
  readonly shared: SharedResources;
  /** True for state-of-the-world xDS, false for delta xDS. */
  readonly isSotw: boolean;
  /** Emulated Consul version, checked against the version constraints of Envoy extensions. */
  readonly consulVersion: string;
  readonly systemRoots: () => string;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
}

type Build = Versioned & { readonly gaps: Gaps };

/** Interval at which Envoy is offered a JWT provider that it has refused: its key file may have appeared. */
const providerRetryMs = 30_000;

export class ProxyStream {
  readonly #deps: StreamDeps;
  readonly #session: Session;
  #node: ProxyNode | undefined;
  #receiver: Receiver | undefined;
  #isSending = false;
  #isClosed = false;
  /** Lets a build that has paused see that a later one replaces it. */
  #buildCount = 0;
  /** Size of the last build, which the memo and the session hold. */
  #bytes = 0;
  /** The last state, without the JWT providers that Envoy has refused since. */
  #shown: ProxyState | undefined;
  #retry: Disposable | undefined;
  /** Messages already logged, so that they are not repeated on every update. */
  readonly #logged = new Set<string>();

  constructor(deps: StreamDeps) {
    this.#deps = deps;
    this.#session = new Session({
      isSotw: deps.isSotw,
      encode: (kind, name, resource) => this.#encode(kind, name, resource),
    });
  }

  /**
   * Handles a request, sends any due responses and returns the proxy's identity. Rejects with `DecodeError` or
   * `GrpcError`.
   */
  async receive(message: Uint8Array): Promise<ProxyNode | undefined> {
    const request = this.#deps.isSotw ? this.#handleSotw(message) : this.#handleDelta(message);
    if (request.type === "") throw new GrpcError("invalidArgument", "type URL is required for ADS");
    this.#node ??= request.node;
    await this.#send();
    return this.#node;
  }

  /** Sends the resources that changed in this state. Returns the milliseconds for which the next state should wait. */
  async show(state: ProxyState): Promise<number> {
    const { clock } = this.#deps;
    const startMs = clock.monotonicMs();
    this.#cancelRetry();
    const updating = this.#update(state);
    if (updating !== undefined) await updating;
    const restMs = updating === undefined ? 0 : restAfter(clock.monotonicMs() - startMs);
    await this.#send();
    return restMs;
  }

  close(): void {
    this.#cancelRetry();
    this.#shown = undefined;
    this.#resize(0);
    this.#isClosed = true;
  }

  #resize(bytes: number): void {
    // A state can still arrive after the stream has ended.
    if (this.#isClosed) return;
    this.#deps.shared.charge(bytes - this.#bytes);
    this.#bytes = bytes;
  }

  #cancelRetry(): void {
    this.#retry?.[Symbol.dispose]();
    this.#retry = undefined;
  }

  /** Returns a promise if the update pauses. The session keeps its resources until then. */
  #update(state: ProxyState): Promise<void> | undefined {
    this.#shown = state;
    const build = (this.#buildCount += 1);
    const apply = (made: Build | undefined): undefined => {
      if (made === undefined || build !== this.#buildCount) return;
      this.#resize(made.bytes);
      this.#session.update(made.resources, made.gaps);
    };
    return this.#run(afterWork(this.#resources(state), apply));
  }

  /** Ends the work early once the stream is closed. */
  #run<T>(work: MaybeSliced<T>): T | undefined | Promise<T | undefined> {
    const rest = startWork(work);
    if (!isSliced(rest)) return rest;
    return this.#deps.clock.slicer.startJob("", "proxies").run(unlessEnded(rest, () => this.#isClosed));
  }

  /**
   * Rebuilds the listeners without the providers that `reason` names, so that their tokens are rejected. Envoy would
   * otherwise keep its previous listener, which may require no token.
   */
  #withdrawProviders(reason: string): void {
    const state = this.#shown;
    if (state === undefined || !("jwtProviders" in state)) return;
    const refused = providersNamedIn(reason, state.jwtProviders);
    if (refused.length === 0) return;
    for (const { Name } of refused) {
      this.#logOnce("error", `Envoy cannot load the JWT provider ${Name}, so its tokens are rejected`);
    }
    this.#update({ ...state, jwtProviders: state.jwtProviders.filter((one) => !refused.includes(one)) })
      ?.then(() => this.#send())
      .catch((error: unknown) => this.#logOnce("warn", messageOf(error)));
    this.#retry ??= this.#deps.clock.after(providerRetryMs, () => {
      this.show(state).catch((error: unknown) => this.#logOnce("warn", messageOf(error)));
    });
  }

  /** Returns `undefined` if an extension or an escape hatch blocks the update. The proxy keeps what it has. */
  *#resources(state: ProxyState): SlicedWork<Build | undefined> {
    const { encode, consulVersion, systemRoots, shared } = this.#deps;
    this.#receiver ??= {
      envoyVersion: this.#node?.version,
      consulVersion,
      systemRoots,
      warn: (text) => this.#logOnce("warn", text),
      findProblem: (type, message) => decodeProblem(() => encode(type, JSON.stringify(message))),
      memo: new Memo(),
      assignments: shared.assignments,
    };
    try {
      const { resources, gaps } = findGaps(state, yield* buildResources(state, this.#receiver));
      return { ...(yield* versioned(resources, { shared, encode })), gaps };
    } catch (error) {
      if (!(error instanceof ExtensionError || error instanceof EscapeHatchError)) throw error;
      this.#logOnce("error", error.message);
      return undefined;
    }
  }

  #handleDelta(message: Uint8Array): DiscoveryRequest {
    const request = readDelta(message);
    const { kind } = request;
    if (kind !== undefined && this.#session.receive(kind, request)) this.#reportNack(kind, request);
    return request;
  }

  #handleSotw(message: Uint8Array): DiscoveryRequest {
    const request = readSotw(message);
    const { kind, names } = request;
    if (kind !== undefined && this.#session.handleSotwRequest(kind, names, request)) {
      this.#reportNack(kind, request);
    }
    return request;
  }

  #reportNack(kind: ResourceKind, { refusal = "" }: DiscoveryRequest): void {
    this.#deps.metrics.count("xds.server.refused", 1, [{ name: "kind", value: kind }]);
    const reason = nackReason(refusal);
    this.#logOnce("error", `Envoy rejected a ${kind} and keeps its previous configuration: ${reason}`);
    if (kind === "listener") this.#withdrawProviders(reason);
  }

  *#encode(kind: ResourceKind, name: string, resource: Resource): SlicedWork<Uint8Array | undefined> {
    const { encode, shared } = this.#deps;
    const known = kind === "endpoint" ? shared.encoded.get(resource) : undefined;
    if (known !== undefined) return known;
    try {
      const bytes = yield* asSliced(encodeResource(encode, resourceTypes[kind], resource.value));
      if (kind === "endpoint") shared.encoded.set(resource, bytes);
      return bytes;
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      this.#logOnce("error", `the ${kind} ${JSON.stringify(name)} is ignored: ${error.message}`);
      return undefined;
    }
  }

  #logOnce(level: "warn" | "error", text: string): void {
    if (this.#logged.has(text)) return;
    if (this.#logged.size >= loggedMax) this.#logged.clear();
    this.#logged.add(text);
    this.#deps.log[level](text, { service_id: this.#node?.id });
  }

  /** Runs one send loop at a time; a concurrent call leaves its work to the running loop. */
  async #send(): Promise<void> {
    if (this.#isSending) return;
    this.#isSending = true;
    const write = this.#deps.isSotw ? writeSotw : writeDelta;
    try {
      for (
        let due = this.#run(this.#session.next());
        due !== undefined;
        due = this.#run(this.#session.next())
      ) {
        // After a pause, something else may have become due.
        const next = due instanceof Promise ? await due : due;
        if (this.#isClosed) return;
        if (next !== undefined) await reply(this.#deps.call, write(next));
      }
    } finally {
      this.#isSending = false;
    }
  }
}

/** Maximum number of log messages remembered for deduplication. */
const loggedMax = 100;
