/** Finds the instances that have an AI role, across services: `mcp-server.ai.consul.`. */
import { filterSliced, forEachSliced, type SlicedWork } from "../lib/async/sliced-work.ts";
import { TokenBucket } from "../lib/async/token-bucket.ts";
import type { Clock } from "../lib/clock.ts";
import type { DnsRecord } from "../wire/dns/message.ts";
import { isEncodable } from "../wire/dns/name.ts";
import type { CheckServiceNode } from "../wire/structs/catalog.ts";
import type { CatalogReader, ReadContext } from "./catalog-reader.ts";
import type { RecordContext } from "./answers/records.ts";
import { domainOf } from "./settings.ts";

interface RoleLookup {
  readonly role: string;
  readonly datacenter: string;
  /** Peer that the services are imported from; "" if local. */
  readonly peer: string;
}

/** Rate limit for searches, which scan all instances on a server. Beyond it the last names found are reused. */
const scans = { burst: 50, rate: 5 } as const;

export class AiRoles {
  readonly #catalog: CatalogReader;
  readonly #clock: Clock;
  readonly #scans = new TokenBucket(scans);
  /** Holds only non-empty results, so that queries cannot make it grow. */
  readonly #lastNames = new Map<string, readonly string[]>();

  constructor(catalog: CatalogReader, clock: Clock) {
    this.#catalog = catalog;
    this.#clock = clock;
  }

  /** Returns the healthy instances. Rejects with the server's error. */
  async instances(reading: ReadContext, wanted: RoleLookup): Promise<readonly CheckServiceNode[]> {
    const lists = (await this.#names(reading, wanted)).map((service) =>
      this.#catalog.instances(reading, { ...wanted, service, tag: "", variant: "plain" }),
    );
    const all = (await Promise.all(lists)).flat();
    return this.#clock.slicer.run(filterSliced(all, ({ Service }) => Service?.AI?.Role === wanted.role));
  }

  async #names(reading: ReadContext, wanted: RoleLookup): Promise<readonly string[]> {
    const key = JSON.stringify([wanted.role, wanted.datacenter, wanted.peer]);
    reading.sources?.invalidate();
    if (!this.#scans.take(this.#clock.monotonicMs())) return this.#lastNames.get(key) ?? [];
    const names = await this.#catalog.serviceNames(reading, {
      ...wanted,
      filter: `ServiceAI.Role == "${wanted.role}"`,
    });
    if (names.length > 0) this.#lastNames.set(key, names);
    else this.#lastNames.delete(key);
    return names;
  }
}

/** Builds one PTR record for each service, to the name of its instances with the role. */
export function* serviceNameRecords(
  { settings, questionName: name, datacenter, peer, ttl }: RecordContext,
  instances: readonly CheckServiceNode[],
): SlicedWork<readonly DnsRecord[]> {
  const zone = `service.${peer === "" ? datacenter : `${peer}.peer`}.${domainOf(settings, name)}`;
  const targets = new Set<string>();
  yield* forEachSliced(instances, ({ Service }) =>
    targets.add(`${Service?.AI?.Role}.${Service?.Service}.${zone}`.toLowerCase()),
  );
  return [...targets]
    .filter((target) => isEncodable(target))
    .toSorted()
    .map((target) => ({ name, ttl, data: { kind: "PTR", target } }));
}
