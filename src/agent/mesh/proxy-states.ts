/**
 * Provides proxy states to the xDS server.
 *
 * A proxy is watched only while it has a stream, and its streams with one token share one state. Source: Consul's
 * agent/proxycfg and agent/proxycfg-sources.
 */
import { allowsUnmatched, type Access, type IntentionSettings } from "../../acl/access.ts";
import { requireOn } from "../../acl/qualified-permissions.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { type QualifiedId, localName, qualify, qualifiedId } from "../../domain/qualified-name.ts";
import { pause } from "../../lib/async/pause.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import type { ProxyQuery, ProxyState, ProxyStates } from "../../mesh/proxy-state.ts";
import { mergeServiceConfig, queryFor } from "../../mesh/service-config/merge.ts";
import { identityOf } from "../../mesh/service-names.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import type { XdsStreamLimiter } from "../../mesh/xds-stream-limiter.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import type { AgentCache } from "../cache/cache.ts";
import type { LeafCertificates } from "../leaf-certificates/leaf-certificates.ts";
import type { ProxiedService } from "../checks/exposed-checks.ts";
import type { LocalState } from "../registry/local-state.ts";
import type { Input, ReadInput, Source } from "./dependencies.ts";
import { DerivedUpstreams } from "./derived-upstreams.ts";
import { apiGatewayState } from "./gateways/api.ts";
import { ingressGatewayState } from "./gateways/ingress.ts";
import { meshGatewayState } from "./gateways/mesh.ts";
import { terminatingGatewayState } from "./gateways/terminating.ts";
import { polled } from "./polled.ts";
import { ProxyInputs } from "./proxy-inputs.ts";
import { catalogRegistration, localRegistration, type Registration } from "./registrations.ts";
import { sidecarState } from "./sidecar.ts";
import { Sources } from "./sources.ts";
import type { StateDeps } from "./state-deps.ts";
import type { StaleProxies, StaleProxy } from "./stale-proxies.ts";
import { WatchedProxy, type Evaluation } from "./watched-proxy.ts";

export interface ProxyStatesDeps extends IntentionSettings {
  readonly nodeName: string;
  readonly datacenter: string;
  /** The cluster's DNS domains, without a trailing dot. */
  readonly domains: readonly string[];
  readonly clock: Clock;
  readonly log: Log;
  readonly cache: AgentCache;
  readonly leaves: Pick<LeafCertificates, "get">;
  readonly state: LocalState;
  readonly staleProxies: StaleProxies;
  readonly advertiseAddress: string;
  readonly isIpv6Node: boolean;
  exposedChecks(proxied: ProxiedService): readonly CheckType[];
  /** Returns a local proxy without its central defaults, if those apply to it. */
  unmergedProxy(id: QualifiedId): NodeService | undefined;
  /** Resolves tokens. Absent if ACLs are disabled. */
  readonly access: Access | undefined;
  /** Returns the default token, for services without one. */
  userToken(): string;
  /** Limits the streams of proxies that are not registered locally. Default: no limit. */
  readonly streamLimiter?: XdsStreamLimiter | undefined;
}

/** Interval for re-authorizing an idle stream. Source: the default of Consul's xDS server. */
const reauthorizeMs = 300_000;

const localKey = ({ id, namespace = "" }: ProxyQuery): QualifiedId => qualifiedId(namespace, id);

function toStale(service: NodeService, reason: string): StaleProxy {
  const namespace = namespaceOf(service);
  return {
    id: namespace === "" ? service.ID : `${namespace}/${service.ID}`,
    service: identityOf(service),
    reason,
  };
}

/** An outage also ends a refusal, but does not show that the token exists. */
const isAccepted = (input: Input<unknown>): boolean => input.status === "known" && !input.hasFailed;

/** State that lasts between the evaluations of one proxy. */
interface ProxyMemory {
  service?: NodeService;
  /** The registration's token, if the servers do not know it. `source` stays watched, to notice its return. */
  lost?: { readonly token: string; readonly source: Source<unknown> } | undefined;
  /** The last `ProxyInputs.named` of the registration's token. */
  named: ReadonlyMap<string, unknown>;
  /** The token with which a state had no unknown part. One that is unknown later is new to Envoy too. */
  completeToken?: string;
  logged?: string | undefined;
}

export class AgentProxyStates implements ProxyStates {
  readonly #deps: ProxyStatesDeps;
  /** By token. Proxies with the same token share their sources. */
  readonly #sources: RetainedMap<string, Sources>;
  readonly #merged = new WeakMap<NodeService, WeakMap<object, NodeService>>();
  readonly #derived = new DerivedUpstreams();
  readonly #proxies = new Map<string, { readonly proxy: WatchedProxy; readers: number }>();
  /** The streams that have received a state. */
  readonly #served = new Set<ProxyQuery>();

  constructor(deps: ProxyStatesDeps) {
    this.#deps = deps;
    this.#sources = deps.cache.retention.map();
  }

  /** Number of proxies with a stream. */
  get size(): number {
    return this.#proxies.size;
  }

  async *watch(query: ProxyQuery, signal: AbortSignal): AsyncGenerator<ProxyState> {
    using streamSlot = this.#isLocal(query) ? undefined : this.#deps.streamLimiter?.take();
    const ending = streamSlot === undefined ? signal : AbortSignal.any([signal, streamSlot.lost]);
    const { proxy, leave } = this.#join(query);

    try {
      for (let last: ProxyState | undefined; ;) {
        const state = await this.#next(proxy, last, ending);
        if (signal.aborted) return;
        streamSlot?.lost.throwIfAborted();
        await this.#authorize(
          query,
          state.kind === "connect-proxy" ? state.proxy.DestinationServiceName : state.service.Service,
        );

        if (state === last) continue;
        last = state;
        this.#served.add(query);
        if (streamSlot === undefined) this.#deps.staleProxies.clear(`refused ${localKey(query)}`);
        yield state;
        if (signal.aborted) return;
      }
    } catch (error) {
      this.#reportRefused(query, error);
      throw error;
    } finally {
      this.#served.delete(query);
      leave();
    }
  }

  /** A refused Envoy runs on with its last configuration. Another caller's refusal says nothing about a served one. */
  #reportRefused(query: ProxyQuery, error: unknown): void {
    const id = localKey(query);
    const service = this.#isLocal(query) ? this.#deps.state.service(id) : undefined;
    if (service === undefined || error instanceof UnknownProxyError) return;
    if ([...this.#served].some((other) => other !== query && localKey(other) === id)) return;
    this.#deps.staleProxies.report(`refused ${id}`, toStale(service, messageOf(error)));
  }

  /** Resolves with a state other than `last`, or with the same one when re-authorization is due. */
  #next(proxy: WatchedProxy, last: ProxyState | undefined, signal: AbortSignal): Promise<ProxyState> {
    return new Promise((resolve, reject) => {
      const done = (settle: () => void): void => {
        watching[Symbol.dispose]();
        timer[Symbol.dispose]();
        signal.removeEventListener("abort", read);
        settle();
      };

      let isLate = false;
      const read = (): void => {
        const { state, refusal } = proxy;
        if (refusal !== undefined) done(() => reject(refusal as Error));
        else if (signal.aborted || (state !== undefined && (isLate || state !== last))) {
          done(() => resolve(state as ProxyState));
        }
      };

      const watching = proxy.watch(read);
      const timer = this.#deps.clock.after(reauthorizeMs, () => {
        isLate = true;
        read();
      });
      signal.addEventListener("abort", read);
      read();
    });
  }

  async #authorize({ token, namespace = "" }: ProxyQuery, name: string): Promise<void> {
    const { access } = this.#deps;
    if (access === undefined) return;
    requireOn(
      access.authorizerNow(token) ?? (await access.authorizer(token)),
      "service:write",
      qualify(namespace, name),
    );
  }

  #join(query: ProxyQuery): { readonly proxy: WatchedProxy; leave(): void } {
    const key = JSON.stringify([localKey(query), this.#isLocal(query) ? "" : query.node, query.token]);
    const found = this.#proxies.get(key) ?? { proxy: this.#follow(query, key), readers: 0 };
    found.readers += 1;
    this.#proxies.set(key, found);
    const leave = (): void => {
      found.readers -= 1;
      if (found.readers > 0) return;
      this.#proxies.delete(key);
      found.proxy[Symbol.dispose]();
    };
    return { proxy: found.proxy, leave };
  }

  #follow(query: ProxyQuery, key: string): WatchedProxy {
    const { clock, log, staleProxies } = this.#deps;
    const memory: ProxyMemory = { named: new Map() };
    const report = (reason: string | undefined): void => {
      const { service, logged } = memory;
      memory.logged = reason;
      if (reason === undefined || service === undefined) return staleProxies.clear(key);
      if (reason !== logged) log.warn("cannot refresh a proxy's configuration", { proxy: query.id, reason });
      staleProxies.report(key, toStale(service, reason));
    };
    return new WatchedProxy({ clock, report, evaluate: (read) => this.#evaluate(read, query, memory) });
  }

  /** A server also serves agentless proxies, some of which claim the server's own node. */
  #isLocal(query: ProxyQuery): boolean {
    const { node } = query;
    const { nodeName, state } = this.#deps;
    return node === "" || (node === nodeName && state.service(localKey(query)) !== undefined);
  }

  /** Reads with the registration's token, or with the stream's while the servers do not know that one. */
  *#evaluate(read: ReadInput, query: ProxyQuery, memory: ProxyMemory): SlicedWork<Evaluation> {
    const isLocal = this.#isLocal(query);
    const { value: registration, error: refusal } = read(
      isLocal ? localRegistration(this.#deps, localKey(query)) : catalogRegistration(this.#deps, query),
    );
    if (registration === undefined) return { state: undefined, refusal, problem: undefined };
    const { service, token } = registration;
    memory.service = service;
    if (memory.lost?.token !== token || isAccepted(read(memory.lost.source))) {
      memory.lost = undefined;
      const inputs = new ProxyInputs(read, this.#deps);
      const evaluation = yield* this.#build(inputs, query, { ...registration, memory });
      if (inputs.withoutToken === undefined) memory.named = inputs.named;
      if (inputs.withoutToken === undefined || token === query.token) return evaluation;
      memory.lost = { token, source: inputs.withoutToken };
    }
    const { status, error } = read(this.#authorization(query, service));
    if (status !== "known") return { state: undefined, refusal: error, problem: undefined };
    // A terminating gateway must not serve a service whose intentions it cannot read.
    const kept = service.Kind === "terminating-gateway" ? undefined : memory.named;
    const inputs = new ProxyInputs(read, { datacenter: this.#deps.datacenter, kept });
    return yield* this.#build(inputs, query, { ...registration, token: query.token, memory });
  }

  /** Keeps a caller without permission from causing requests and keys for its token. */
  #authorization(query: ProxyQuery, service: NodeService): Source<true> {
    const { clock } = this.#deps;
    const check = async (last: true | undefined, signal: AbortSignal): Promise<true> => {
      await (last
        ? pause(clock, reauthorizeMs, signal)
        : this.#authorize(query, localName(identityOf(service))));
      return true;
    };
    return { key: "authorization", hold: (changed) => polled(clock, check, changed) };
  }

  *#build(
    inputs: ProxyInputs,
    query: ProxyQuery,
    { memory, ...registration }: Registration & { readonly memory: ProxyMemory },
  ): SlicedWork<Evaluation> {
    try {
      const state = yield* this.#make(inputs, query, registration);
      const { lacks, refusal, problem } = inputs;
      const mayLoseRoutes = lacks.has("unknown part") && memory.completeToken !== registration.token;
      if (lacks.has("required") || (mayLoseRoutes && state?.kind === "terminating-gateway")) {
        return { state: undefined, refusal: undefined, problem };
      }
      if (state === undefined) return { state, refusal, problem };

      if (!mayLoseRoutes) memory.completeToken = registration.token;
      const lacksPart = lacks.has("unknown part") || lacks.has("refused part");
      const gap = mayLoseRoutes ? "routes" : lacksPart ? "upstreams" : "endpoints";
      return {
        state: { ...state, missing: lacks.size === 0 ? undefined : gap },
        refusal: undefined,
        problem,
      };
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      return { state: undefined, refusal: error, problem: undefined };
    }
  }

  /** Memoized, since Envoy's resources are rebuilt when the result is another object. */
  #withDefaults(service: NodeService, unmerged: NodeService, defaults: ServiceConfigResponse): NodeService {
    const byDefaults = getOrCreate(this.#merged, service, () => new WeakMap<object, NodeService>());
    return getOrCreate(byDefaults, defaults, () => ({
      ...service,
      Proxy: mergeServiceConfig(unmerged, defaults).Proxy,
    }));
  }

  *#make(
    inputs: ProxyInputs,
    query: ProxyQuery,
    registration: Registration,
  ): SlicedWork<ProxyState | undefined> {
    const { nodeName, datacenter, access } = this.#deps;
    const { read, readPart, readEndpoints, readLeaf } = inputs;
    const isLocal = this.#isLocal(query);
    if (namespaceOf(registration.service) !== (query.namespace ?? "")) {
      throw new UnknownProxyError(`no proxy with the id ${JSON.stringify(query.id)} is registered`);
    }

    const { token } = registration;
    let sources = this.#sources.get(token);
    if (sources === undefined) this.#sources.set(token, (sources = new Sources(this.#deps, token)));

    // The local state has the defaults that the registration's token has read, which may be none.
    const unmerged = isLocal ? this.#deps.unmergedProxy(localKey(query)) : registration.service;
    const defaults = unmerged && read(sources.defaults(queryFor(unmerged)));
    if (defaults === undefined && !isLocal) return undefined;
    const service =
      unmerged && defaults
        ? this.#withDefaults(registration.service, unmerged, defaults)
        : registration.service;

    return yield* stateOf({
      read,
      readPart,
      readEndpoints,
      readLeaf,
      service,
      sources,
      derived: this.#derived,
      node: isLocal ? nodeName : query.node,
      isIpv6Node: registration.isIpv6Node,
      datacenter,
      agent: isLocal ? this.#deps : undefined,
      domains: this.#deps.domains,
      isAllowedByDefault: allowsUnmatched(this.#deps, access),
    });
  }
}

/** Returns `undefined` until enough data has arrived. Throws `UnknownProxyError` if the service is not a proxy. */
function stateOf(deps: StateDeps): SlicedWork<ProxyState | undefined> {
  switch (deps.service.Kind) {
    case "connect-proxy":
      return sidecarState(deps);
    case "terminating-gateway":
      return terminatingGatewayState(deps);
    case "ingress-gateway":
      return ingressGatewayState(deps);
    case "mesh-gateway":
      return meshGatewayState(deps);
    case "api-gateway":
      return apiGatewayState(deps);
    default:
      throw new UnknownProxyError(`${JSON.stringify(deps.service.ID)} is not a proxy`);
  }
}
