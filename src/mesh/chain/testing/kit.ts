/** Test oracle for discovery chains: follows each request to its target without building a graph. */
import type { ConfigEntry } from "../../../wire/structs/config/entry.ts";
import { entriesIn, protocolOf, type FindEntry } from "../entries.ts";

/** Percentage of requests per target, and each target's failover targets. */
export interface Ends {
  readonly shares: Readonly<Record<string, number>>;
  readonly failovers: Readonly<Record<string, readonly string[]>>;
}

interface Stop {
  readonly service: string;
  readonly subset: string;
  readonly datacenter: string;
}

/** Exceeds the depth of any acyclic test chain. */
const stepsMax = 40;

const idOf = ({ service, subset, datacenter }: Stop): string =>
  `${subset === "" ? "" : `${subset}.`}${service}.default.default.${datacenter}`;

class Follower {
  readonly #find: FindEntry;
  readonly #protocols = new Set<string>();
  readonly failovers: Record<string, readonly string[]> = {};

  constructor(entries: readonly ConfigEntry[]) {
    this.#find = entriesIn(entries);
  }

  get protocols(): ReadonlySet<string> {
    return this.#protocols;
  }

  meet(service: string): void {
    this.#protocols.add(protocolOf(this.#find, service));
  }

  /** Returns the shares for each route; the last is the catch-all. */
  ways(service: string): readonly (readonly [string, number])[][] {
    const router = this.#find("service-router", service);
    if (router === undefined) return [this.split(service, stepsMax)];
    this.meet(service);
    const routed = (router.Routes ?? []).map(({ Destination }) => {
      const { Service = "", ServiceSubset = "" } = Destination ?? {};
      const to = Service || service;
      return ServiceSubset === "" ? this.split(to, stepsMax) : [[this.end(to, ServiceSubset), 100] as const];
    });
    return [...routed, this.split(service, stepsMax)];
  }

  split(service: string, stepsLeft: number): (readonly [string, number])[] {
    if (stepsLeft === 0) throw new Error("endless");
    const splitter = this.#find("service-splitter", service);
    if (splitter === undefined) return [[this.end(service, ""), 100]];
    return (splitter.Splits ?? []).flatMap(({ Service, ServiceSubset, Weight }) => {
      const isOther = Service !== "" && Service !== service && ServiceSubset === "";
      const rest = isOther
        ? this.split(Service, stepsLeft - 1)
        : [[this.end(Service || service, ServiceSubset), 100] as const];
      return rest.map(([id, share]) => [id, (share * Weight) / 100] as const);
    });
  }

  end(service: string, subset: string): string {
    const stop = this.resolve({ service, subset, datacenter: "dc1" }, stepsMax);
    const id = idOf(stop);
    const failover = this.#find("service-resolver", stop.service)?.Failover ?? {};
    const found = failover[stop.subset] ?? failover["*"];
    const others = (found?.Datacenters ?? []).map((datacenter) => ({
      service: found?.Service || stop.service,
      subset: found?.Service !== "" && found?.Service !== stop.service ? "" : stop.subset,
      datacenter,
    }));
    const ids = others.filter((one) => idOf(one) !== id).map((one) => idOf(this.resolve(one, stepsMax)));
    if (ids.length > 0) this.failovers[id] = ids;
    return id;
  }

  resolve(stop: Stop, stepsLeft: number): Stop {
    if (stepsLeft === 0) throw new Error("endless");
    this.meet(stop.service);
    const entry = this.#find("service-resolver", stop.service);
    const to = entry?.Redirect;
    if (to) {
      const isOther = to.Service !== "" && to.Service !== stop.service;
      const next = {
        service: to.Service || stop.service,
        subset: to.ServiceSubset || (isOther ? "" : stop.subset),
        datacenter: to.Datacenter || stop.datacenter,
      };
      if (idOf(next) !== idOf(stop)) return this.resolve(next, stepsLeft - 1);
    }
    if (stop.subset === "" && entry !== undefined && entry.DefaultSubset !== "") {
      return this.resolve({ ...stop, subset: entry.DefaultSubset }, stepsLeft - 1);
    }
    if (stop.subset !== "" && entry?.Subsets?.[stop.subset] === undefined) throw new Error("no such subset");
    return stop;
  }
}

/** Returns undefined if the entries are invalid. */
export function followManually(
  entries: readonly ConfigEntry[],
  service: string,
): readonly Ends[] | undefined {
  const follower = new Follower(entries);
  try {
    const routes = follower.ways(service);
    if (follower.protocols.size > 1) return undefined;
    return routes.map((route) => {
      const shares: Record<string, number> = {};
      for (const [id, share] of route) shares[id] = (shares[id] ?? 0) + share;
      const failovers = Object.entries(follower.failovers).filter(([id]) => Object.hasOwn(shares, id));
      return { shares, failovers: Object.fromEntries(failovers) };
    });
  } catch {
    return undefined;
  }
}
