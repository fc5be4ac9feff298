/**
 * Registers services while a Consul server, which lacks named ports and the AI block, is in the cluster.
 *
 * Such a service enters the catalog without these fields, so that it stays discoverable at its default port and its
 * checks keep syncing. Each full sync offers the whole service again, which completes it once that server is gone.
 */
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { messageOf } from "../lib/errors.ts";
import type { Log } from "../lib/log.ts";
import type { NodeService } from "../wire/definitions/service.ts";
import type { Rpc } from "../wire/rpc/method.ts";
import { catalogRegister } from "../wire/rpc/methods.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import type { RegisterRequest } from "../wire/structs/catalog.ts";

export class ConsulServerFallback {
  readonly #rpc: Rpc;
  readonly #log: Log;
  /** Registrations that were logged; a changed one is logged again. */
  readonly #logged = new WeakSet<NodeService>();

  constructor({ rpc, log }: { readonly rpc: Rpc; readonly log: Log }) {
    this.#rpc = rpc;
    this.#log = log;
  }

  /** Calls `Catalog.Register`, and again without the newer fields if the leader refuses them. */
  async register(request: RegisterRequest): Promise<unknown> {
    const method = inNamespace(catalogRegister, (request.Service ?? request.Check)?.Namespace);
    try {
      return await this.#rpc.call(method, request);
    } catch (error) {
      if (request.Service === null || !hasCode(error, codes.olderServer)) throw error;
      this.#warn(request.Service, messageOf(error));
      return this.#rpc.call(method, { ...request, Service: withoutAddedFields(request.Service) });
    }
  }

  /** Logs if the catalog's copy of a synced service lacks the newer fields. A Consul leader drops them silently. */
  compare(synced: NodeService, copy: NodeService): void {
    if (hasAddedFields(synced) && !hasAddedFields(copy)) this.#warn(synced, "a server dropped them");
  }

  #warn(service: NodeService, error: string): void {
    if (this.#logged.has(service)) return;
    this.#logged.add(service);
    const text =
      "The catalog has this service without its named ports and AI block until all servers support them";
    this.#log.warn(text, { service: service.ID, error });
  }
}

function hasAddedFields({ Ports, AI, Proxy: proxy }: NodeService): boolean {
  const lists = [
    Ports,
    proxy.LocalServicePorts,
    proxy.Upstreams?.filter((one) => one.DestinationPort !== ""),
  ];
  return AI !== null || lists.some((list) => (list?.length ?? 0) > 0);
}

/** Leaves out an upstream with a port, which would otherwise name the default port. */
function withoutAddedFields({ Proxy: proxy, ...rest }: NodeService): NodeService {
  const Upstreams = proxy.Upstreams?.filter(({ DestinationPort }) => DestinationPort === "") ?? null;
  return { ...rest, Ports: null, AI: null, Proxy: { ...proxy, LocalServicePorts: null, Upstreams } };
}
