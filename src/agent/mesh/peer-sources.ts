/** Sources for the cluster peering data that proxies depend on. */
import { type QualifiedName, joinName, localName, namespacePart } from "../../domain/qualified-name.ts";
import {
  PeeringListRequest,
  PeeringReadRequest,
  TrustBundleListRequest,
} from "../../wire/peering/requests.ts";
import { isPeeringUnavailable } from "../../wire/peering/unavailable.ts";
import type { Peering, PeeringTrustBundle } from "../../wire/peering/structs.ts";
import {
  exportedServicesCache,
  peeredUpstreamsCache,
  peeringsCache,
  serviceListCache,
  trustBundleCache,
  trustBundlesCache,
} from "../../wire/rpc/cache-types.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import type { AgentCache } from "../cache/cache.ts";
import { cachedSource } from "./cached-source.ts";
import type { Source } from "./dependencies.ts";
import { mapped } from "./mapped.ts";

interface PeeredService {
  readonly name: string;
  readonly peer: string;
}

/** Substitutes an empty value if peering is disabled, so that the state is not incomplete. */
function orEmptyWithoutPeering<R>(source: Source<R>, nothing: R): Source<R> {
  return mapped(
    source,
    (value) => value,
    (error) => (isPeeringUnavailable(error) ? nothing : undefined),
  );
}

const none: readonly never[] = [];

export class PeerSources {
  readonly #cache: Pick<AgentCache, "follow">;
  readonly #common: { readonly Datacenter: string; readonly Token: string };

  constructor(
    cache: Pick<AgentCache, "follow">,
    common: { readonly Datacenter: string; readonly Token: string },
  ) {
    this.#cache = cache;
    this.#common = common;
  }

  /** The peer's trust bundle, or `null` until the peer has sent it. */
  trustBundle(peer: string): Source<PeeringTrustBundle | null> {
    const request = PeeringReadRequest.make({ Token: this.#common.Token, Name: peer });
    return mapped(cachedSource(this.#cache, trustBundleCache, request), ({ Bundle }) => Bundle);
  }

  /** Imported services that have a local virtual IP. */
  upstreams(): Source<readonly PeeredService[]> {
    const request = DCSpecificRequest.make(this.#common);
    const services = mapped(cachedSource(this.#cache, peeredUpstreamsCache, request), ({ Services }) =>
      (Services ?? []).map(({ ServiceName, Peer }) => ({ name: joinName(ServiceName), peer: Peer })),
    );
    return orEmptyWithoutPeering<readonly PeeredService[]>(services, none);
  }

  /** Trust bundles of the peers to which a service is exported. */
  callersOf(service: QualifiedName): Source<readonly PeeringTrustBundle[]> {
    return this.#trustBundles({ ServiceName: localName(service), Namespace: namespacePart(service) });
  }

  /** Trust bundles of all peers. Only for mesh gateways. */
  trustBundles(gateway: string): Source<readonly PeeringTrustBundle[]> {
    return this.#trustBundles({
      ServiceName: localName(gateway),
      Namespace: namespacePart(gateway),
      Kind: "mesh-gateway",
    });
  }

  all(): Source<readonly Peering[]> {
    const request = PeeringListRequest.make({ Token: this.#common.Token });
    return orEmptyWithoutPeering(
      mapped(cachedSource(this.#cache, peeringsCache, request), ({ Peerings }) => Peerings ?? []),
      none,
    );
  }

  /** Names of the services imported from a peer. */
  imports(PeerName: string): Source<readonly string[]> {
    const request = DCSpecificRequest.make({ ...this.#common, PeerName });
    return mapped(cachedSource(this.#cache, serviceListCache, request), ({ Services }) =>
      (Services ?? []).map(joinName),
    );
  }

  /** Names of exported services by peer. */
  exports(): Source<ReadonlyMap<string, readonly string[]>> {
    const request = DCSpecificRequest.make(this.#common);
    const exported = mapped(cachedSource(this.#cache, exportedServicesCache, request), ({ Services }) => {
      const named = Object.entries(Services ?? {});
      return new Map(named.map(([peer, services]) => [peer, (services ?? []).map(joinName)]));
    });
    return orEmptyWithoutPeering(exported, new Map());
  }

  #trustBundles(about: Partial<TrustBundleListRequest>): Source<readonly PeeringTrustBundle[]> {
    const request = TrustBundleListRequest.make({ Token: this.#common.Token, ...about });
    return orEmptyWithoutPeering(
      mapped(cachedSource(this.#cache, trustBundlesCache, request), ({ Bundles }) => Bundles ?? []),
      none,
    );
  }
}
