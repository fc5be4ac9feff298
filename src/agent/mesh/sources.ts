/** Sources for the server data that proxies depend on. Proxies with the same request and token share one response. */
import {
  type QualifiedName,
  joinName,
  localName,
  namespacePart,
  spelledNamespace,
} from "../../domain/qualified-name.ts";
import type { Clock } from "../../lib/clock.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { pause } from "../../lib/async/pause.ts";
import type { RetainedMap } from "../../lib/retention/retention.ts";
import type { ServiceConfigQuery } from "../../mesh/service-config/resolve.ts";
import {
  type CacheableRequest,
  type CacheType,
  configEntriesCache,
  configEntryCache,
  connectCaRootsCache,
  datacentersCache,
  discoveryChainCache,
  federationGatewaysCache,
  gatewayServicesCache,
  healthServicesCache,
  intentionMatchCache,
  intentionUpstreamsCache,
  intentionUpstreamsDestinationCache,
  preparedQueryCache,
  serviceConfigCache,
  serviceDumpCache,
  serviceListCache,
} from "../../wire/rpc/cache-types.ts";
import { catalogDatacenters } from "../../wire/rpc/methods.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { qualifiedEntry } from "../../wire/structs/config/references.ts";
import type { GatewayService } from "../../wire/structs/operator-state.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { type CheckServiceNode, ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import type { ConfigEntry, ConfigKind } from "../../wire/structs/config/entry.ts";
import { ConfigEntryQuery } from "../../wire/structs/config/requests.ts";
import type { IndexedCaRoots, IssuedCert } from "../../wire/structs/connect-ca.ts";
import { type CompiledDiscoveryChain, DiscoveryChainRequest } from "../../wire/structs/discovery-chain.ts";
import { ServiceDumpRequest } from "../../wire/structs/dump.ts";
import { type Intention, IntentionQueryRequest } from "../../wire/structs/intention.ts";
import { PreparedQueryExecuteRequest } from "../../wire/structs/prepared-query.ts";
import { ServiceConfigRequest, type ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import { keyOf, type AgentCache } from "../cache/cache.ts";
import type { LeafCertificates, LeafSubject } from "../leaf-certificates/leaf-certificates.ts";
import { cachedSource } from "./cached-source.ts";
import { mayPass, type Source } from "./dependencies.ts";
import { mapped } from "./mapped.ts";
import { PeerSources } from "./peer-sources.ts";
import { polled } from "./polled.ts";
import { filteredText } from "./proxy-inputs.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { withKeptAsPassing } from "../../wire/summaries/healthy.ts";

/** Selects instances of a service. */
export interface InstancesQuery {
  readonly service: string;
  readonly datacenter: string;
  readonly filter: string;
  /** `false` selects the service itself rather than its mesh-capable instances. */
  readonly isConnect?: boolean;
  /** The peer that exports the service. */
  readonly peer?: string;
}

export interface SourceDeps {
  readonly cache: Pick<AgentCache, "follow" | "get" | "retention">;
  readonly leaves: Pick<LeafCertificates, "get">;
  readonly clock: Clock;
  readonly nodeName: string;
  readonly datacenter: string;
}

type EntryOf<K extends ConfigKind> = Extract<ConfigEntry, { readonly Kind: K }>;

/** Wait time of one blocking query for a leaf certificate. */
const leafWaitMs = 60_000;
/** Poll interval for RPCs without blocking queries. Source: Consul's proxycfg. */
const pollMs = 30_000;
const noGateways = {};
const pollNs = pollMs * millisecondNs;

/** Creates the sources for one token. Takes and yields qualified names, and config entries in their qualified form. */
export class Sources {
  readonly #deps: SourceDeps;
  readonly #token: string;
  /** A proxy rereads all its sources on each change, and many proxies share them. */
  readonly #known: RetainedMap<string, Source<unknown>>;
  readonly peers: PeerSources;

  constructor(deps: SourceDeps, token: string) {
    this.#deps = deps;
    this.#token = token;
    this.#known = deps.cache.retention.map();
    this.peers = new PeerSources(deps.cache, this.#common());
  }

  roots(): Source<IndexedCaRoots> {
    return this.#cachedSource(connectCaRootsCache, DCSpecificRequest.make(this.#common()));
  }

  leaf(
    service: string,
    { dnsNames = [] }: { readonly dnsNames?: readonly string[] } = {},
  ): Source<IssuedCert> {
    const { datacenter } = this.#deps;
    const scope = { partition: "default", namespace: spelledNamespace(service), datacenter } as const;
    return this.#leaf({ kind: "service", ...scope, service: localName(service) }, dnsNames);
  }

  /** The leaf certificate with the mesh gateway identity of this datacenter. */
  gatewayLeaf(): Source<IssuedCert> {
    const { datacenter } = this.#deps;
    return this.#leaf({ kind: "mesh-gateway", partition: "default", datacenter }, []);
  }

  #leaf(subject: LeafSubject, dnsNames: readonly string[]): Source<IssuedCert> {
    const { leaves, clock } = this.#deps;
    const token = this.#token;
    const next = async (last: IssuedCert | undefined, signal: AbortSignal): Promise<IssuedCert> => {
      const minIndex = last?.ModifyIndex ?? 0;
      return (await leaves.get({ subject, dnsNames, token, minIndex, waitMs: leafWaitMs }, signal)).leaf;
    };
    return {
      key: JSON.stringify(["leaf", token, subject, dnsNames]),
      hold: (changed) => polled(clock, next, changed),
    };
  }

  /** Intentions with the service as destination, by precedence. */
  intentions(service: QualifiedName): Source<readonly Intention[]> {
    const Entries = [{ Partition: "", Namespace: "", Name: localName(service) }];
    const request = IntentionQueryRequest.make({
      ...this.#common(),
      Match: { Type: "destination", Entries, WithSamenessGroups: false },
    });
    return mapped(
      this.#cachedSource(intentionMatchCache, request, service),
      ({ Matches }) => Matches?.[0] ?? [],
    );
  }

  /** Yields `null` if the entry does not exist. */
  entry<K extends ConfigKind>(Kind: K, name: QualifiedName): Source<EntryOf<K> | null> {
    const request = ConfigEntryQuery.make({ ...this.#common(), Kind, Name: localName(name) });
    return mapped(
      this.#cachedSource(configEntryCache, request, name),
      ({ Entry }) => Entry && qualifiedEntry(Entry as EntryOf<K>),
    );
  }

  /** Lists the entries of all namespaces. */
  entries<K extends ConfigKind>(Kind: K): Source<readonly EntryOf<K>[]> {
    const request = ConfigEntryQuery.make({ ...this.#common(), Kind, AllNamespaces: true });
    return mapped(this.#cachedSource(configEntriesCache, request), ({ Entries }) =>
      ((Entries ?? []) as readonly EntryOf<K>[]).map(qualifiedEntry),
    );
  }

  /** The resolved central config of a proxy and its upstreams. */
  defaults(query: Partial<ServiceConfigQuery>): Source<ServiceConfigResponse> {
    const request = ServiceConfigRequest.make({ ...this.#common(), ...query });
    return this.#cachedSource(cacheTypeIn(serviceConfigCache, query.Namespace ?? ""), request);
  }

  chain(service: QualifiedName, options: Partial<DiscoveryChainRequest>): Source<CompiledDiscoveryChain> {
    const name = JSON.stringify([service, options]);
    return this.#shared(name, () => {
      const request = DiscoveryChainRequest.make({ ...this.#common(), ...options, Name: localName(service) });
      return mapped(
        { ...this.#cachedSource(discoveryChainCache, request, service), name },
        ({ Chain }) => Chain as CompiledDiscoveryChain,
      );
    });
  }

  instances(query: InstancesQuery): Source<readonly CheckServiceNode[]> {
    const { service, datacenter, filter, isConnect = true, peer = "" } = query;
    return this.#shared(JSON.stringify([service, datacenter, filter, isConnect, peer]), () => {
      const request = ServiceSpecificRequest.make({
        ...this.#common(),
        Datacenter: datacenter,
        PeerName: peer,
        ServiceName: localName(service),
        Filter: filter,
        Connect: isConnect,
      });
      return mapped(this.#cachedSource(healthServicesCache, request, service), withKeptAsPassing);
    });
  }

  /** Results of a prepared query, from any datacenter. */
  found(query: string, datacenter: string): Source<readonly CheckServiceNode[]> {
    const { cache, clock, nodeName } = this.#deps;
    const request = PreparedQueryExecuteRequest.make({
      Datacenter: datacenter,
      Token: this.#token,
      QueryIDOrName: query,
      Connect: true,
      Source: { Datacenter: this.#deps.datacenter, Segment: "", Node: nodeName, Ip: "" },
      MaxAge: pollNs,
    });

    const next = async (
      last: readonly CheckServiceNode[] | undefined,
      signal: AbortSignal,
    ): Promise<readonly CheckServiceNode[]> => {
      if (last !== undefined) await pause(clock, pollMs, signal);
      const { reply } = await cache.get(preparedQueryCache, request, signal);
      if (reply.ResultsFilteredByACLs && (reply.Nodes ?? []).length === 0) {
        throw new PermissionDeniedError(filteredText);
      }
      // The query's own datacenter has answered, so its instances are known to be gone.
      if (reply.IsIncomplete && last?.[0]?.Node?.Datacenter !== datacenter) {
        throw new RpcError(`a failover target of the query ${query} does not respond`);
      }
      return withKeptAsPassing(reply);
    };

    return {
      key: keyOf(preparedQueryCache, request),
      datacenter,
      hold: (changed) => polled(clock, next, changed),
    };
  }

  meshGateways(datacenter: string): Source<readonly CheckServiceNode[]> {
    const request = ServiceDumpRequest.make({
      ...this.#common(),
      Datacenter: datacenter,
      ServiceKind: "mesh-gateway",
      UseServiceKind: true,
    });
    return mapped(this.#cachedSource(serviceDumpCache, request), ({ Nodes }) => Nodes ?? []);
  }

  /** Mesh gateways from the federation states, available even before a datacenter is reachable. */
  federatedGateways(): Source<Readonly<Record<string, readonly CheckServiceNode[] | null>>> {
    const request = DCSpecificRequest.make(this.#common());
    return mapped(
      this.#cachedSource(federationGatewaysCache, request),
      ({ DatacenterNodes }) => DatacenterNodes ?? {},
      // Consul refuses the method until all its servers have it.
      (error) => (error instanceof RpcError && !mayPass(error) ? noGateways : undefined),
    );
  }

  gatewayServices(gateway: QualifiedName): Source<readonly GatewayService[]> {
    const request = ServiceSpecificRequest.make({ ...this.#common(), ServiceName: localName(gateway) });
    return mapped(
      { ...this.#cachedSource(gatewayServicesCache, request, gateway), name: "links" },
      ({ Services }) => Services ?? [],
    );
  }

  /** Names of the services, or external destinations, that intentions allow a service to call. */
  intendedUpstreams(service: QualifiedName, what: "services" | "destinations"): Source<readonly string[]> {
    const type = what === "services" ? intentionUpstreamsCache : intentionUpstreamsDestinationCache;
    const request = ServiceSpecificRequest.make({ ...this.#common(), ServiceName: localName(service) });
    return mapped(this.#cachedSource(type, request, service), ({ Services }) =>
      (Services ?? []).map(joinName),
    );
  }

  serviceNames(): Source<readonly string[]> {
    const request = DCSpecificRequest.make(this.#common());
    return mapped(this.#cachedSource(serviceListCache, request), ({ Services }) =>
      (Services ?? []).map(joinName),
    );
  }

  datacenters(): Source<readonly string[]> {
    const { cache, clock } = this.#deps;
    const request = { ...catalogDatacenters.request.zero, MaxAge: pollNs };
    const next = async (
      last: readonly string[] | undefined,
      signal: AbortSignal,
    ): Promise<readonly string[]> => {
      if (last !== undefined) await pause(clock, pollMs, signal);
      const found = (await cache.get(datacentersCache, request, signal)).reply ?? [];
      return last?.join() === found.join() ? last : found;
    };
    return { key: "datacenters", hold: (changed) => polled(clock, next, changed) };
  }

  #shared<R>(name: string, make: () => Source<R>): Source<R> {
    let source = this.#known.get(name) as Source<R> | undefined;
    if (source === undefined) this.#known.set(name, (source = make()), name.length);
    return source;
  }

  #common(): { readonly Datacenter: string; readonly Token: string } {
    return { Datacenter: this.#deps.datacenter, Token: this.#token };
  }

  /** Sends the request to the namespace of the qualified name `about`. */
  #cachedSource<Q extends CacheableRequest, R>(type: CacheType<Q, R>, request: Q, about = ""): Source<R> {
    const namespace = namespacePart(about);
    return cachedSource(this.#deps.cache, namespace === "" ? type : cacheTypeIn(type, namespace), request);
  }
}
