/** Reads the catalog for DNS lookups. */
import { type QualifiedName, joinName, localName, namespacePart, qualify } from "../domain/qualified-name.ts";
import { flatMapSliced, forEachSliced } from "../lib/async/sliced-work.ts";
import type { Clock } from "../lib/clock.ts";
import type { Log } from "../lib/log.ts";
import type { Metrics } from "../lib/metrics.ts";
import {
  catalogNodeServices,
  catalogServices,
  catalogVirtualIp,
  healthServiceNodes,
} from "../wire/rpc/methods.ts";
import { internalServiceGateways } from "../wire/rpc/mesh-methods.ts";
import { inNamespace, type RequestCalls } from "../wire/rpc/namespaces.ts";
import { catalogGatewayServices } from "../wire/rpc/operator-methods.ts";
import type { Rpc, RpcMethod } from "../wire/rpc/method.ts";
import { ServiceSpecificRequest, type CheckServiceNode, type Node } from "../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../wire/structs/common.ts";
import { healthyInstances } from "./healthy.ts";
import { atPort, isImplicitTag, selectByTag } from "./implicit-tags.ts";
import { nodeRequest, serviceRequest, type NodeLookup, type ServiceLookup } from "./requests.ts";
import { countStale, isTooStale, type DnsSettings } from "./settings.ts";
import type { AnswerDependencies } from "./plans/answer-dependencies.ts";

export interface ReaderDeps {
  readonly rpc: Rpc;
  readonly clock: Clock;
  readonly log: Log;
  readonly metrics: Metrics;
  /** ACL token for catalog reads. */
  readonly token: () => string;
}

/** Per-query context of a catalog read. */
export interface ReadContext {
  readonly settings: DnsSettings;
  readonly calls: RequestCalls;
  /** Tracks the reads as dependencies if the answer may be cached. */
  readonly sources: AnswerDependencies | undefined;
}

interface ReplyMeta {
  readonly LastContact: number;
  readonly ResultsFilteredByACLs: boolean;
}

/** All reads reject with the server's error. */
export class CatalogReader {
  readonly #deps: ReaderDeps;

  constructor(deps: ReaderDeps) {
    this.#deps = deps;
  }

  /** Returns the healthy instances of a service. */
  async instances(reading: ReadContext, wanted: ServiceLookup): Promise<readonly CheckServiceNode[]> {
    const { settings } = reading;
    const isImplicit = isImplicitTag(wanted.tag);
    const request = serviceRequest(
      settings,
      this.#deps.token(),
      isImplicit ? { ...wanted, tag: "" } : wanted,
    );
    const method = wanted.variant === "api-gateway" ? internalServiceGateways : healthServiceNodes;
    const reply = await this.#read(reading, reading.calls.address(method, wanted.namespace ?? ""), request);
    const { clock } = this.#deps;
    const healthy = clock.slicer.run(healthyInstances(reply, settings.onlyPassing));
    return isImplicit ? clock.slicer.run(selectByTag(await healthy, wanted.tag)) : healthy;
  }

  /** Returns the names of the services that have an instance that passes the filter. */
  async serviceNames(
    reading: ReadContext,
    { datacenter, peer, filter }: Pick<ServiceLookup, "datacenter" | "peer"> & { readonly filter: string },
  ): Promise<readonly string[]> {
    const request = DCSpecificRequest.make({
      Datacenter: datacenter,
      PeerName: peer,
      Filter: filter,
      AllowStale: reading.settings.allowStale,
      Token: this.#deps.token(),
    });
    return Object.keys((await this.#read(reading, catalogServices, request)).Services ?? {});
  }

  /** Returns each instance of a gateway once for each listener that serves the service, with its port. */
  async listeners(
    reading: ReadContext,
    { service, namespace, datacenter }: ServiceLookup,
    gateways: readonly CheckServiceNode[],
  ): Promise<readonly CheckServiceNode[]> {
    const portsOf = async (gateway: QualifiedName): Promise<readonly [string, readonly number[]]> => {
      const options = {
        Datacenter: datacenter,
        AllowStale: reading.settings.allowStale,
        Token: this.#deps.token(),
      };
      const request = ServiceSpecificRequest.make({ ...options, ServiceName: localName(gateway) });
      const { Services } = await this.#read(
        reading,
        reading.calls.address(catalogGatewayServices, namespacePart(gateway)),
        request,
      );

      const served = (Services ?? []).filter(
        ({ Service }) => joinName(Service).toLowerCase() === qualify(namespace, service),
      );
      return [gateway, served.map(({ Port }) => Port)];
    };

    const { clock } = this.#deps;
    const names = new Set<QualifiedName>();
    await clock.slicer.run(
      forEachSliced(
        gateways,
        ({ Service }) => Service && names.add(qualify(Service.Namespace, Service.Service)),
      ),
    );
    const ports = new Map(await Promise.all([...names].map(portsOf)));

    const listeners = flatMapSliced(gateways, ({ Service: gateway, ...rest }) =>
      gateway === null
        ? []
        : (ports.get(qualify(gateway.Namespace, gateway.Service)) ?? []).map((port) => ({
            ...rest,
            Service: atPort(gateway, port),
          })),
    );
    return clock.slicer.run(listeners);
  }

  async node(reading: ReadContext, wanted: NodeLookup): Promise<Node | undefined> {
    const request = nodeRequest(reading.settings, this.#deps.token(), wanted);
    const { NodeServices } = await this.#read(reading, catalogNodeServices, request);
    return NodeServices?.Node ?? undefined;
  }

  /**
   * Returns the virtual IP of a local or imported service, or "" if it has none. Without `use_cache`, asks the
   * leader, as Consul does.
   */
  virtualIp({
    service,
    peer,
    namespace = "",
  }: Pick<ServiceLookup, "service" | "peer" | "namespace">): Promise<string> {
    const Token = this.#deps.token();
    const request = ServiceSpecificRequest.make({ ServiceName: service, PeerName: peer, Token });
    return this.#deps.rpc.call(inNamespace(catalogVirtualIp, namespace), request);
  }

  /** Retries on the leader if the response is older than `max_stale`. */
  async #read<Q extends { readonly AllowStale: boolean }, R extends ReplyMeta>(
    { settings, sources }: ReadContext,
    method: RpcMethod<Q, R>,
    request: Q,
  ): Promise<R> {
    const { rpc, log, metrics } = this.#deps;
    const reply = await (sources ?? rpc).call(method, request);
    if (reply.ResultsFilteredByACLs) log.debug("ACLs hid results from the token of a DNS lookup");
    if (!isTooStale(settings, reply.LastContact)) {
      countStale(metrics, settings, reply.LastContact);
      return reply;
    }
    sources?.invalidate();
    log.warn("Query results too stale, re-requesting");
    return rpc.call(method, { ...request, AllowStale: false });
  }
}
