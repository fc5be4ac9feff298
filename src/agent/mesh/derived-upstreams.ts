/** Upstreams that are derived rather than registered, and the settings of upstreams. */
import { namespaceOf } from "../../domain/namespaces.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { collectorSocket } from "../../mesh/collector.ts";
import { upstreamSettings } from "../../mesh/envoy/settings.ts";
import { destinationFields, upstreamService } from "../../mesh/service-names.ts";
import { Upstream } from "../../wire/definitions/proxy.ts";
import type { NodeService } from "../../wire/definitions/service.ts";

const folderKey = "envoy_telemetry_collector_bind_socket_dir";
const noConfig = {};

/** Memoizes by the identity of the origin, so that consumers can detect changes by identity too. */
export class DerivedUpstreams {
  readonly #byOrigin = new WeakMap<object, Map<string, Upstream>>();
  readonly #settings = new WeakMap<object, ReturnType<typeof upstreamSettings>>();

  get(
    origin: object,
    { name, peer }: { readonly name: string; readonly peer: string },
    settings: Partial<Upstream>,
  ): Upstream {
    const byName = getOrCreate(this.#byOrigin, origin, () => new Map());
    const key = JSON.stringify([name, peer]);
    return getOrCreate(byName, key, () =>
      Upstream.make({ ...settings, ...destinationFields(name), DestinationPeer: peer }),
    );
  }

  /** Returns a proxy's registered upstreams, with its own namespace filled in where they name none. */
  registered({ Namespace = "", Proxy }: NodeService): readonly Upstream[] {
    const written = Proxy.Upstreams ?? [];
    if (Namespace === "") return written;
    return written.map((one) =>
      this.get(one, { name: upstreamService(one, Namespace), peer: one.DestinationPeer }, one),
    );
  }

  /** Returns the telemetry collector upstream, if configured. The Envoy bootstrap uses the same socket. */
  collector(service: NodeService): Upstream | undefined {
    const settings = Object.entries(service.Proxy.Config ?? {});
    const folder = settings.find(([name]) => name.toLowerCase() === folderKey)?.[1];
    if (typeof folder !== "string" || folder === "") return undefined;
    const named = { name: "consul-telemetry-collector", peer: "" };
    return this.get(service, named, {
      LocalBindSocketPath: collectorSocket(folder, service.ID, namespaceOf(service)),
      Config: { protocol: "grpc" },
    });
  }

  /** Ignores invalid settings. The generator of Envoy's configuration reports them. */
  settingsOf({ Config }: Upstream): ReturnType<typeof upstreamSettings> {
    return getOrCreate(this.#settings, Config ?? noConfig, () => upstreamSettings(Config, () => undefined));
  }
}
