/**
 * Empty non-terminals: names without records that have names below them.
 *
 * They get NODATA, not NXDOMAIN. A resolver takes NXDOMAIN to deny the whole subtree (RFC 8020), and with QNAME
 * minimisation (RFC 9156) it asks for each ancestor before the name itself.
 */
import { defaultNamespace } from "../../domain/namespaces.ts";
import { nodeSuffixFilter } from "../../wire/dns/node-suffix-filter.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { filterSliced } from "../../lib/async/sliced-work.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { dnsType } from "../../wire/dns/message.ts";
import { splitName } from "../../wire/dns/name.ts";
import { namespaceList } from "../../wire/namespaces/methods.ts";
import { NamespaceQuery } from "../../wire/namespaces/structs.ts";
import { PeeringReadRequest } from "../../wire/peering/requests.ts";
import { catalogDatacenters, catalogNodes } from "../../wire/rpc/methods.ts";
import { peeringRead } from "../../wire/peering/methods.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import type { CatalogReader, ReadContext } from "../catalog-reader.ts";
import { hasTagBelow } from "../implicit-tags.ts";
import { branchLocality, parseLookup, type Locality, type Lookup } from "../lookup.ts";
import type { ResolverDeps } from "../resolver-deps.ts";
import type { DnsSettings } from "../settings.ts";

/** Rate limit for dotted node name searches, which scan all nodes on a Consul server. Beyond it: NXDOMAIN. */
const nodeScans = { burst: 200, rate: 20 } as const;

export class NonTerminals {
  readonly #deps: ResolverDeps;
  readonly #catalog: CatalogReader;
  readonly #scans: TokenBucket;

  constructor(deps: ResolverDeps, catalog: CatalogReader) {
    this.#deps = deps;
    this.#catalog = catalog;
    this.#scans = new TokenBucket(nodeScans);
  }

  /**
   * Returns `true` for a structural name with an existing locality: `service.`, `_tcp.service.dc2.`, `dc1.`. `name` is
   * lowercase and excludes `domain`.
   */
  async isBranch(reading: ReadContext, name: string, domain: string): Promise<boolean> {
    const { settings } = reading;
    if ([settings.domain, settings.altDomain].some((one) => one?.endsWith(`.${name}${domain}`))) return true;
    const labels = splitName(name);
    const locality = branchLocality(labels);
    if (locality === undefined) return false;
    if (labels.some((label) => label === "ns" || label === "ap") && locality.datacenter !== labels.at(-1)) {
      reading.sources?.invalidate();
      if ((await unlessFailed(reading, this.#hasNamespaces(settings))) !== true) return false;
    }
    // An explicit `.peer` name is not verified: that needs an ACL permission that DNS tokens otherwise do not.
    const { datacenter = settings.datacenter } = locality;
    if (datacenter === settings.datacenter) return true;
    // Nor is a namespace, whose existence is not public.
    if (settings.preferNamespace && labels.at(-1) === datacenter) return true;
    reading.sources?.invalidate();
    if ((await unlessFailed(reading, this.#isDatacenter(datacenter))) === true) return true;
    // In `web.virtual.east.` a single label names a peer.
    const mayBePeer = labels.length === 1 || (labels.length === 2 && labels[0] === "virtual");
    return mayBePeer && (await unlessFailed(reading, this.#isPeer(settings, datacenter))) === true;
  }

  /** Returns `true` if a name that is valid only in SRV queries, such as `_web._tcp.`, has SRV records. */
  async hasOnlySrv(reading: ReadContext, name: string): Promise<boolean> {
    const lookup = parseLookup(name, dnsType.SRV, reading.settings.preferNamespace);
    return lookup.kind === "service" && (await this.#instances(reading, lookup)).length > 0;
  }

  /** Returns `true` if a lookup that found nothing names the end of a dotted tag or of a dotted node name. */
  async isDottedSuffix(reading: ReadContext, lookup: Lookup): Promise<boolean> {
    if (lookup.kind === "node") {
      return (
        (await unlessFailed(reading, this.#hasNodeBelow(reading, lookup.node, lookup.locality))) === true
      );
    }
    if (lookup.kind !== "service" || lookup.tag === "") return false;
    const all = await this.#instances(reading, { ...lookup, tag: "" });
    const tagged = filterSliced(all, ({ Service }) => Service !== null && hasTagBelow(Service, lookup.tag));
    return (await this.#deps.clock.slicer.run(tagged)).length > 0;
  }

  async #instances(
    reading: ReadContext,
    lookup: Extract<Lookup, { kind: "service" }>,
  ): Promise<readonly CheckServiceNode[]> {
    const { datacenter = reading.settings.datacenter, peer = "", namespace } = lookup.locality;
    return (
      (await unlessFailed(
        reading,
        this.#catalog.instances(reading, { ...lookup, datacenter, peer, namespace }),
      )) ?? []
    );
  }

  async #isDatacenter(name: string): Promise<boolean> {
    const known = await this.#deps.rpc.call(catalogDatacenters, catalogDatacenters.request.zero);
    return known?.includes(name) === true;
  }

  async #hasNamespaces({ allowStale }: DnsSettings): Promise<boolean> {
    const request = NamespaceQuery.make({ AllowStale: allowStale, Token: this.#deps.token() });
    const { Namespaces } = await this.#deps.rpc.call(namespaceList, request);
    return (Namespaces ?? []).some(({ Name }) => Name !== defaultNamespace);
  }

  async #isPeer({ allowStale }: DnsSettings, Name: string): Promise<boolean> {
    const request = PeeringReadRequest.make({ Name, AllowStale: allowStale, Token: this.#deps.token() });
    return (await this.#deps.rpc.call(peeringRead, request)).Peering !== null;
  }

  async #hasNodeBelow(
    { settings, sources }: ReadContext,
    suffix: string,
    locality: Locality,
  ): Promise<boolean> {
    sources?.invalidate();
    const Filter = nodeSuffixFilter(suffix);
    if (Filter === undefined || !this.#scans.take(this.#deps.clock.monotonicMs())) return false;
    const request = DCSpecificRequest.make({
      Datacenter: locality.datacenter ?? settings.datacenter,
      PeerName: locality.peer ?? "",
      Filter,
      AllowStale: settings.allowStale,
      Token: this.#deps.token(),
    });
    return ((await this.#deps.rpc.call(catalogNodes, request)).Nodes ?? []).length > 0;
  }
}

/** Swallows read errors: the name itself is known to be missing, so a failed search below it leaves NXDOMAIN. */
async function unlessFailed<T>({ sources }: ReadContext, read: Promise<T>): Promise<T | undefined> {
  try {
    return await read;
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    sources?.invalidate();
    return undefined;
  }
}
