// SPDX-License-Identifier: MPL-2.0
// Derived from Consul, Copyright HashiCorp, Inc. See NOTICE and https://mozilla.org/MPL/2.0/.

/**
 * Compiles a service's discovery chain: router, then splitters, then resolvers with failover.
 *
 * The chain is a graph whose nodes reference their successors by key and end at targets. Config entries are read on
 * demand. Source: Consul's discoverychain/compile.go.
 */
import { type QualifiedName, localName, spelledNamespace } from "../../domain/qualified-name.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { ServiceRoute, type ServiceResolver, type ServiceRouter } from "../../wire/structs/config/chain.ts";
import {
  CompiledDiscoveryChain,
  DiscoveryGraphNode,
  type DiscoveryRoute,
  type DiscoverySplit,
} from "../../wire/structs/discovery-chain.ts";
import { findCycle } from "./cycles.ts";
import { isL7Protocol, type FindEntry } from "./entries.ts";
import { ChainError } from "./error.ts";
import { flattenSplitters } from "./flatten.ts";
import { customizationHash, noOverrides, type Overrides } from "./overrides.ts";
import { TargetResolver, type ChainRequest } from "./target-resolver.ts";
import { defaultTenancy, serviceOfTarget, type TargetKey, targetKeyOf } from "./targets.ts";

/** Throws `ChainError`. Virtual IPs do not come from config entries, so the caller fills them in. */
export function compileChain(find: FindEntry, request: ChainRequest): CompiledDiscoveryChain {
  return new Compiler(find, request).chain();
}

/** Maximum splitter depth; beyond it, validating a change would take seconds. */
const splittersMax = 500;

class Compiler {
  readonly #find: FindEntry;
  readonly #request: ChainRequest;
  readonly #overrides: Overrides;
  readonly #targets: TargetResolver;
  readonly #nodes = new Map<string, DiscoveryGraphNode>();
  /** Caches `isDefaultResolver`, which lists all subsets. */
  readonly #isPlain = new Map<ServiceResolver, boolean>();
  /** The protocol is overridden to L4, so routers and splitters are ignored. */
  readonly #isL4Override: boolean;
  #isProtocolApplied = false;
  #splittersDeep = 0;

  constructor(find: FindEntry, request: ChainRequest) {
    this.#find = find;
    this.#request = request;
    this.#overrides = request.overrides ?? noOverrides;
    this.#targets = new TargetResolver(find, request);
    this.#isL4Override = this.#overrides.protocol !== "" && !isL7Protocol(this.#overrides.protocol);
  }

  chain(): CompiledDiscoveryChain {
    const { service, datacenter } = this.#request;
    const router = this.#unlessL4Override(this.#find("service-router", service));
    const start = router === undefined ? this.#next(targetKeyOf(service, datacenter)) : this.#router(router);
    const cycle = findCycle(this.#nodes, start);
    if (cycle !== undefined) throw new ChainError(`detected circular reference: [${cycle.join(" -> ")}]`);
    const nodes = flattenSplitters(this.#nodes, start);
    const { protocol } = this.#targets;
    if (!isL7Protocol(protocol) && [...this.#nodes.values()].some(({ Type }) => Type !== "resolver")) {
      const what = `uses a protocol ${quoteGo(protocol)} that does not permit advanced routing or splitting behavior`;
      throw new ChainError(`discovery chain ${quoteGo(service)} ${what}`);
    }
    return this.#result(start, nodes);
  }

  #result(StartNode: string, nodes: ReadonlyMap<string, DiscoveryGraphNode>): CompiledDiscoveryChain {
    const { service, datacenter } = this.#request;
    const serviceDefaults = this.#find("service-defaults", service);
    const wanted = this.#overrides.protocol;
    const { protocol } = this.#targets;
    const isProtocolApplied = this.#isProtocolApplied || (wanted !== "" && wanted !== protocol);
    const extensions = [this.#find("proxy-defaults", "global"), serviceDefaults].flatMap(
      (entry) => entry?.EnvoyExtensions ?? [],
    );

    return CompiledDiscoveryChain.make({
      ServiceName: localName(service),
      Namespace: spelledNamespace(service),
      Partition: defaultTenancy,
      Datacenter: datacenter,
      CustomizationHash: customizationHash({
        ...this.#targets.applied(),
        protocol: isProtocolApplied ? wanted : "",
      }),
      Default: this.#isDefault(nodes.get(StartNode)),
      Protocol: wanted === "" ? protocol : wanted,
      ServiceMeta: serviceDefaults?.Meta ?? null,
      EnvoyExtensions: extensions.length === 0 ? null : extensions,
      StartNode,
      Nodes: Object.fromEntries(nodes),
      Targets: Object.fromEntries(this.#targets.all),
    });
  }

  /** Reports whether the chain is just a default resolver for the requested service. */
  #isDefault(start: DiscoveryGraphNode | undefined): boolean {
    if (start?.Resolver?.Default !== true) return false;
    const target = this.#targets.all.get(start.Resolver.Target);
    return target !== undefined && serviceOfTarget(target) === this.#request.service;
  }

  /** Returns an L7 entry, unless a protocol override disables it. */
  #unlessL4Override<T>(entry: T | undefined): T | undefined {
    if (entry === undefined || !this.#isL4Override) return entry;
    this.#isProtocolApplied = true;
    return undefined;
  }

  #add(node: DiscoveryGraphNode): string {
    const key = `${node.Type}:${node.Name}`;
    this.#nodes.set(key, node);
    return key;
  }

  #router(router: ServiceRouter): string {
    this.#targets.recordProtocol(router.Name);
    const { service, datacenter } = this.#request;
    const Routes = (router.Routes ?? []).map((Definition): DiscoveryRoute => {
      const {
        Service = "",
        ServiceSubset = "",

        Partition = "",
      } = Definition.Destination ?? {};
      const targetKey = {
        ...targetKeyOf(Service || service, datacenter),
        ServiceSubset,

        Partition: Partition || defaultTenancy,
      };
      return {
        Definition: {
          ...Definition,
          Destination: Definition.Destination && asWritten(Definition.Destination),
        },
        NextNode: ServiceSubset === "" ? this.#next(targetKey) : this.#resolver(targetKey),
      };
    });
    // Catch-all route.
    const rest = {
      Definition: catchAllRoute(router.Name),
      NextNode: this.#next(targetKeyOf(router.Name, datacenter)),
    };
    return this.#add(
      DiscoveryGraphNode.make({
        Type: "router",
        Name: nodeName(router.Name),
        Routes: [...Routes, rest],
      }),
    );
  }

  #next(targetKey: TargetKey): string {
    return this.#splitter(serviceOfTarget(targetKey)) ?? this.#resolver(targetKey);
  }

  /** Returns undefined if the service has no splitter. */
  #splitter(service: QualifiedName): string | undefined {
    const Name = nodeName(service);
    const key = `splitter:${Name}`;
    if (this.#nodes.has(key)) return key;
    const entry = this.#unlessL4Override(this.#find("service-splitter", service));
    if (entry === undefined) return undefined;

    const empty = DiscoveryGraphNode.make({ Type: "splitter", Name });
    // Add a placeholder first, since a successor may lead back here.
    this.#add(empty);

    this.#splittersDeep += 1;
    if (this.#splittersDeep > splittersMax) {
      throw new ChainError(
        `discovery chain ${quoteGo(this.#request.service)} splits more than ${splittersMax} times in a row`,
      );
    }
    const Splits = (entry.Splits ?? []).map((Definition): DiscoverySplit => {
      const { Service, ServiceSubset, Weight } = Definition;
      const isOther = Service !== "" && Service !== service && ServiceSubset === "";
      const targetKey = { ...targetKeyOf(Service || service, this.#request.datacenter), ServiceSubset };
      return {
        Definition: asWritten(Definition),
        Weight,
        NextNode: isOther ? this.#next(targetKey) : this.#resolver(targetKey),
      };
    });
    this.#splittersDeep -= 1;

    return this.#add({ ...empty, Splits, LoadBalancer: this.#hashing(Splits) });
  }

  /** A splitter uses the first hash-based load balancer among its splits. */
  #hashing(splits: readonly DiscoverySplit[]): DiscoveryGraphNode["LoadBalancer"] {
    for (const { NextNode } of splits) {
      const { Type, LoadBalancer = null } = this.#nodes.get(NextNode) ?? {};
      if (Type === "resolver" && ["maglev", "ring_hash"].includes(LoadBalancer?.Policy ?? "")) {
        return LoadBalancer;
      }
    }
    return null;
  }

  #resolver(targetKey: TargetKey): string {
    const resolved = this.#targets.resolve(targetKey);
    const { target, entry } = resolved;
    const key = `resolver:${target.ID}`;
    if (this.#nodes.has(key)) return key;
    return this.#add(
      DiscoveryGraphNode.make({
        Type: "resolver",
        Name: target.ID,
        Resolver: {
          Default: entry === undefined || getOrCreate(this.#isPlain, entry, () => isDefaultResolver(entry)),
          ConnectTimeout: target.ConnectTimeout,
          RequestTimeout: entry?.RequestTimeout ?? 0,
          Target: target.ID,
          Failover: this.#targets.failover(resolved),
        },
        LoadBalancer: entry?.LoadBalancer ?? null,
      }),
    );
  }
}

/** Reports whether a resolver has only default settings. */
function isDefaultResolver(entry: ServiceResolver): boolean {
  const { DefaultSubset, Subsets, Redirect, Failover, ConnectTimeout, RequestTimeout } = entry;
  const isPlain = DefaultSubset === "" && Redirect === null && ConnectTimeout === 0 && RequestTimeout === 0;
  const isEmpty = Object.keys(Subsets ?? {}).length + Object.keys(Failover ?? {}).length === 0;
  return isPlain && isEmpty && entry.LoadBalancer === null && entry.PrioritizeByLocality === null;
}

function nodeName(service: QualifiedName): string {
  return `${localName(service)}.${spelledNamespace(service)}.${defaultTenancy}`;
}

function asWritten<T extends { readonly Service: string }>(destination: T): T {
  return { ...destination, Service: localName(destination.Service) };
}

function catchAllRoute(service: QualifiedName): ServiceRoute {
  return ServiceRoute.fromJson(
    {
      Match: { HTTP: { PathPrefix: "/" } },
      Destination: {
        Service: localName(service),
        Namespace: spelledNamespace(service),
        Partition: defaultTenancy,
      },
    },
    "",
  );
}
