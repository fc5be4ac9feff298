/**
 * Provides proxy states to the xDS server.
 *
 * A proxy is watched only while it has a stream, and its streams share one state. Source: Consul's agent/proxycfg and
 * agent/proxycfg-sources.
 */
import { allowsUnmatched, type Access, type IntentionSettings } from "../../acl/access.ts";
import { requireOn } from "../../acl/qualified-permissions.ts";
import { namespaceOf } from "../../domain/namespaces.ts";
import { type QualifiedId, qualify, qualifiedId } from "../../domain/qualified-name.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Log } from "../../lib/log.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import type { ProxyQuery, ProxyState, ProxyStates } from "../../mesh/proxy-state.ts";
import { mergeServiceConfig, queryFor } from "../../mesh/service-config/merge.ts";
import { UnknownProxyError } from "../../mesh/unknown-proxy.ts";
import type { XdsStreamLimiter } from "../../mesh/xds-stream-limiter.ts";
import type { CheckType } from "../../wire/definitions/check.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { AgentCache } from "../cache/cache.ts";
import type { LeafCertificates } from "../leaf-certificates/leaf-certificates.ts";
import type { LocalState } from "../registry/local-state.ts";
import type { ReadSource } from "./dependencies.ts";
import { DerivedUpstreams } from "./derived-upstreams.ts";
import { apiGatewayState } from "./gateways/api.ts";
import { ingressGatewayState } from "./gateways/ingress.ts";
import { meshGatewayState } from "./gateways/mesh.ts";
import { terminatingGatewayState } from "./gateways/terminating.ts";
import { catalogRegistration, localRegistration } from "./registrations.ts";
import { sidecarState } from "./sidecar.ts";
import { Sources } from "./sources.ts";
import type { StateDeps } from "./state-deps.ts";
import { WatchedProxy } from "./watched-proxy.ts";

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
  readonly advertiseAddress: string;
  exposedChecks(serviceId: string): readonly CheckType[];
  /** Resolves tokens. Absent if ACLs are disabled. */
  readonly access: Access | undefined;
  /** Returns the default token, for services without one. */
  userToken(): string;
  /** Limits the streams of proxies that are not registered locally. Default: no limit. */
  readonly streamLimiter?: XdsStreamLimiter | undefined;
}

/** Interval for re-authorizing an idle stream. Source: the default of Consul's xDS server. */
const reauthorizeMs = 300_000;

/** Merges central defaults into a catalog service. Local services already have them. */
function withDefaults(read: ReadSource, sources: Sources, service: NodeService): NodeService | undefined {
  const defaults = read(sources.defaults(queryFor(service)));
  return defaults === undefined ? undefined : mergeServiceConfig(service, defaults);
}

const localKey = ({ id, namespace = "" }: ProxyQuery): QualifiedId => qualifiedId(namespace, id);

export class AgentProxyStates implements ProxyStates {
  readonly #deps: ProxyStatesDeps;
  /** By token. Proxies with the same token share their sources. */
  readonly #sources: RetainedMap<string, Sources>;
  readonly #derived = new DerivedUpstreams();
  readonly #proxies = new Map<string, { readonly proxy: WatchedProxy; readers: number }>();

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
        await this.#authorize(query, state);
        if (state === last) continue;
        last = state;
        yield state;
        if (signal.aborted) return;
      }
    } finally {
      leave();
    }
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
        else if (signal.aborted || (state !== undefined && (isLate || state !== last)))
          done(() => resolve(state as ProxyState));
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

  async #authorize({ token, namespace = "" }: ProxyQuery, state: ProxyState): Promise<void> {
    const { access } = this.#deps;
    if (access === undefined) return;
    const name = state.kind === "connect-proxy" ? state.proxy.DestinationServiceName : state.service.Service;
    requireOn(
      access.authorizerNow(token) ?? (await access.authorizer(token)),
      "service:write",
      qualify(namespace, name),
    );
  }

  #join(query: ProxyQuery): { readonly proxy: WatchedProxy; leave(): void } {
    const key = JSON.stringify(
      this.#isLocal(query) ? [localKey(query)] : [localKey(query), query.node, query.token],
    );
    const found = this.#proxies.get(key) ?? { proxy: this.#follow(query), readers: 0 };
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

  #follow(query: ProxyQuery): WatchedProxy {
    const { clock, log } = this.#deps;
    // The rest of the proxy works, so this log line is the only trace of the missing part.
    const lacks = (reason: string): void =>
      log.warn("failed to fetch part of a proxy's configuration", { proxy: query.id, reason });
    return new WatchedProxy({ clock, lacks }, (read) => this.#make(read, query));
  }

  /** A server also serves agentless proxies, some of which claim the server's own node. */
  #isLocal(query: ProxyQuery): boolean {
    const { node } = query;
    const { nodeName, state } = this.#deps;
    return node === "" || (node === nodeName && state.service(localKey(query)) !== undefined);
  }

  #make(read: ReadSource, query: ProxyQuery): ProxyState | undefined {
    const { nodeName, datacenter, access } = this.#deps;
    const isLocal = this.#isLocal(query);
    const registration = read(
      isLocal ? localRegistration(this.#deps, localKey(query)) : catalogRegistration(this.#deps, query),
    );
    if (registration === undefined) return undefined;
    if (namespaceOf(registration.service) !== (query.namespace ?? ""))
      throw new UnknownProxyError(`no proxy with the id ${JSON.stringify(query.id)} is registered`);
    const { token } = registration;
    let sources = this.#sources.get(token);
    if (sources === undefined) this.#sources.set(token, (sources = new Sources(this.#deps, token)));
    const service = isLocal ? registration.service : withDefaults(read, sources, registration.service);
    if (service === undefined) return undefined;
    return stateOf({
      read,
      service,
      sources,
      derived: this.#derived,
      node: isLocal ? nodeName : query.node,
      datacenter,
      agent: isLocal ? this.#deps : undefined,
      domains: this.#deps.domains,
      isAllowedByDefault: allowsUnmatched(this.#deps, access),
    });
  }
}

/** Returns `undefined` until enough data has arrived. Throws `UnknownProxyError` if the service is not a proxy. */
function stateOf(deps: StateDeps): ProxyState | undefined {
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
