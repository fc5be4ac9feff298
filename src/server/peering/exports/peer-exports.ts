/**
 * Produces the resources sent to a peer. Source: Consul's peerstream/subscription_manager.go.
 *
 * Each exported service yields two resources: its plain instances, and its synthetic proxies under the sidecar name.
 * Both are sent even if empty, since the peer may hold stale data.
 */
import { afterWork, type MaybeSliced, asSliced, type SlicedWork } from "../../../lib/async/sliced-work.ts";
import { type QualifiedName, namespacePart } from "../../../domain/qualified-name.ts";
import { messageOf, unlessThrown } from "../../../lib/errors.ts";
import { sidecarSuffix } from "../../../domain/well-known-names.ts";
import { pause } from "../../../lib/async/pause.ts";
import { trustDomainOf } from "../../../domain/spiffe.ts";
import { serviceDump } from "../../../state/catalog/dumps.ts";
import {
  ExportedServiceList,
  exportedServiceMessage,
  resourceUrl,
  ServerAddresses,
  instancesPerYield,
} from "../../../wire/peering/stream.ts";
import { PeeringTrustBundle, type Peering } from "../../../wire/peering/structs.ts";
import { structMessage } from "../../../wire/protobuf/struct-message.ts";
import { RpcError } from "../../../wire/rpc/method.ts";
import type { CheckServiceNode } from "../../../wire/structs/catalog.ts";
import type { RootContext } from "../../context.ts";
import { collectInstancesNamed } from "../../mesh/instances.ts";
import { ownAddresses } from "../own-addresses.ts";
import { ownTrust } from "../own-trust.ts";
import type { PeerExports, PeerResource } from "../deps.ts";
import { renameInstance, resourceName, resourcePrefix } from "../resource-names.ts";
import { exportedServices, type ExportedService } from "./exported-services.ts";
import { watchResources, type Forget, type Source } from "./resource-watch.ts";
import { gatewayProxies, plainInstances } from "./instances.ts";
import { readCaConfig } from "../../../state/mesh/ca.ts";
import type { Scope } from "../../../state/store/scope.ts";

export type Exporter = Pick<RootContext, "store" | "clock" | "log"> & {
  readonly settings: Pick<RootContext["settings"], "datacenter">;
  /** Withholds the roots and the proxies, although the state may have a CA from before. */
  readonly isMeshOff?: boolean;
};

type Sources = ReadonlyMap<string, Source>;

const listMessage = structMessage(ExportedServiceList);
const bundleMessage = structMessage(PeeringTrustBundle);
const addressesMessage = structMessage(ServerAddresses);
const noInstances = exportedServiceMessage.encode({ Nodes: [] });
/** Retry delay after an internal error, which should not end the stream. */
const retryMs = 10_000;

export function openPeerExports(server: Exporter): PeerExports {
  const { store, clock } = server;
  const log = server.log.named("peering");
  const lists = new SentListNotifier();
  return {
    async *follow(peering, url, signal): AsyncGenerator<PeerResource, void> {
      const list = (scope: Scope): MaybeSliced<Sources> => sourcesOf({ server, peering }, url, scope);
      const plain = { store, clock, list };
      const onForgotten = (forget: Forget): Disposable => lists.listen(peering.ID, forget);
      const options = url === resourceUrl.service ? { ...plain, gone: noInstances, onForgotten } : plain;
      while (!signal.aborted) {
        try {
          for await (const found of watchResources(options, signal)) {
            yield { url, ...found };
            if (url === resourceUrl.serviceList) lists.publish(peering.ID, found.message);
          }
        } catch (error) {
          log.error("failed to export data to a peer", { peer: peering.Name, error: messageOf(error) });
          await pause(clock, retryMs, signal);
        }
      }
    },
  };
}

/**
 * Notifies the service exporters of each list sent. The peer drops unlisted services, and if the list was stale, the
 * exporters may have seen no change.
 */
class SentListNotifier {
  readonly #listeners = new Map<string, Set<Forget>>();

  /** Calls `forget` for each list sent to this peering. */
  listen(peeringId: string, forget: Forget): Disposable {
    const known = this.#listeners.get(peeringId) ?? new Set();
    this.#listeners.set(peeringId, known.add(forget));
    return {
      [Symbol.dispose]: () => {
        known.delete(forget);
        if (known.size === 0) this.#listeners.delete(peeringId);
      },
    };
  }

  publish(peeringId: string, list: Uint8Array): void {
    const names = listMessage.decode(list).Services ?? [];
    const retained = new Set(names.flatMap((name) => [name, name + sidecarSuffix]));
    for (const forget of this.#listeners.get(peeringId) ?? []) forget(retained);
  }
}

interface Export {
  readonly server: Exporter;
  readonly peering: Peering;
}

/** Returns the resources of a type under Consul's IDs; none for an unknown type. */
function sourcesOf({ server, peering }: Export, url: string, scope: Scope): MaybeSliced<Sources> {
  const { settings } = server;
  const one = (id: string, read: (scope: Scope) => Uint8Array): Sources =>
    new Map([[id, { read: (scope) => unlessThrown(RpcError, () => read(scope)) }]]);
  const wanted = { peer: peering.Name, datacenter: settings.datacenter };

  switch (url) {
    case resourceUrl.serviceList:
      return afterWork(exportedServices(scope, wanted), ({ value }) => {
        const message = listMessage.encode({ Services: value.map(({ name }) => resourceName(name)) });
        return new Map([["exported-service-list", { given: value, read: () => message }]]);
      });
    case resourceUrl.service:
      return afterWork(exportedServices(scope, wanted), ({ value }) =>
        servicesOf({ server, peering }, value),
      );
    case resourceUrl.trustBundle:
      if (server.isMeshOff === true) return new Map();
      return one("roots", (scope) => {
        const { trustDomain: TrustDomain, rootPems: RootPEMs } = ownTrust(scope, settings.datacenter);
        const ExportedPartition = peering.Partition;
        return bundleMessage.encode(PeeringTrustBundle.make({ TrustDomain, RootPEMs, ExportedPartition }));
      });
    case resourceUrl.serverAddresses:
      return one("server-addrs", (scope) => addressesMessage.encode({ Addresses: ownAddresses(scope) }));
    default:
      return new Map();
  }
}

function servicesOf({ server, peering }: Export, services: readonly ExportedService[]): Sources {
  const { settings } = server;
  const plain = services.map(({ name }): [string, Source] => [
    resourceName(name),
    { read: (scope) => encodePlain(scope, name) },
  ]);

  const proxies = services.map(({ name, chain }): [string, Source] => [
    resourceName(name) + sidecarSuffix,
    {
      given: chain,
      read: (scope) => {
        if (chain === undefined || server.isMeshOff === true) return noInstances;
        const { gateways, trustDomain } = meshGateways(scope);
        const wanted = {
          trustDomain,
          datacenter: settings.datacenter,
          service: name,
          chain,
          peer: peering.Name,
        };
        return encodeInstances(name, gatewayProxies(gateways, wanted));
      },
    },
  ]);

  return new Map([...plain, ...proxies]);
}

/** Encodes the instances in pieces, which protobuf reads as one list. */
function* encodePlain(scope: Scope, service: QualifiedName): SlicedWork<Uint8Array> {
  const all = yield* asSliced(collectInstancesNamed(scope, service));
  const pieces: Uint8Array[] = [];
  for (let at = 0; at < all.length; at += instancesPerYield) {
    if (at > 0) yield;
    pieces.push(encodeInstances(service, plainInstances(all.slice(at, at + instancesPerYield))));
  }
  return Buffer.concat(pieces);
}

function encodeInstances(service: QualifiedName, instances: readonly CheckServiceNode[]): Uint8Array {
  const prefix = resourcePrefix(namespacePart(service));
  const Nodes =
    prefix === "" ? instances : instances.map((one) => renameInstance(one, (name) => prefix + name));
  return exportedServiceMessage.encode({ Nodes });
}

/** Returns the mesh gateways and trust domain, cached for all services. */
function meshGateways(scope: Scope): {
  readonly gateways: readonly CheckServiceNode[];
  readonly trustDomain: string;
} {
  return scope.cached("exported mesh gateways", null, (recording) => ({
    gateways: serviceDump(recording, { kind: "mesh-gateway" }),
    trustDomain: trustDomainOf(readCaConfig(recording)?.ClusterID ?? ""),
  }));
}
