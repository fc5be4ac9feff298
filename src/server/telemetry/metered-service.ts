/** RPC service wrapper that records request metrics for all transports. */
import type { MetricLabel } from "../../lib/metrics.ts";
import { NoLeaderError } from "../../ports/consensus.ts";
import type { RpcService } from "../../rpc/service.ts";
import { isIdempotent, type RpcMethod } from "../../wire/rpc/method.ts";
import type { Confirmation, Dependency, RetainedReply } from "../../wire/rpc/dependency.ts";
import { retainOrCall } from "../../wire/rpc/retained.ts";
import { measureCall, type CallFields, type CallMeter, type EndedCall } from "./call-metrics.ts";

/** The request fields that metrics use. */
interface SeenRequest extends CallFields {
  readonly Connect?: boolean;
  readonly Ingress?: boolean;
  readonly RequireConsistent?: boolean;
  readonly ServiceName?: string;
  readonly ServiceTags?: readonly string[] | null;
}

interface RetainedQuery {
  readonly name: string;
  readonly seen: SeenRequest;
  readonly isMissing: boolean;
}

/** Timer names by method. */
const timers: ReadonlyMap<string, string> = new Map([
  ["Catalog.Register", "catalog.register"],
  ["Catalog.Deregister", "catalog.deregister"],
  ["ConfigEntry.Get", "config_entry.get"],
  ["ConfigEntry.List", "config_entry.list"],
  ["ConfigEntry.ListAll", "config_entry.listAll"],
  ["ConfigEntry.ResolveServiceConfig", "config_entry.resolve_service_config"],
  ["DiscoveryChain.Get", "discovery_chain.get"],
  ["FederationState.Apply", "federation_state.apply"],
  ["FederationState.Get", "federation_state.get"],
  ["FederationState.List", "federation_state.list"],
  ["FederationState.ListMeshGateways", "federation_state.list_mesh_gateways"],
]);

/** Counter prefixes by service read method. */
const serviceReads: ReadonlyMap<
  string,
  Readonly<Record<"service" | "connect" | "ingress", string>>
> = new Map([
  [
    "Catalog.ServiceNodes",
    { service: "catalog.service", connect: "catalog.connect", ingress: "catalog.service" },
  ],
  [
    "Health.ServiceNodes",
    { service: "health.service", connect: "health.connect", ingress: "health.ingress" },
  ],
]);

/**
 * Maximum number of service labels per period; further services share unlabeled series. Any DNS client can invent
 * names. Each has two to four series, and the total must stay below the registry's capacity to avoid constant eviction.
 */
const labelsMax = 2_048;
/** Series are retained, so longer names and tag lists get no labels. */
const labelLengthMax = 512;
const labelsAgeMsMax = 60_000;
const noLabels: readonly MetricLabel[] = [];

export class MeteredService implements RpcService {
  readonly #inner: RpcService;
  readonly #deps: CallMeter;
  #blockingCount = 0;
  #writeCount = 0;
  #refusesWrites = false;
  /** One label array per service, so that its series is found by identity. */
  readonly #labels = new Map<string, readonly MetricLabel[]>();
  #labelsSinceMs = 0;

  constructor(inner: RpcService, deps: CallMeter) {
    this.#inner = inner;
    this.#deps = deps;
  }

  /** Writes in flight. */
  get writeCount(): number {
    return this.#writeCount;
  }

  /** Lets `writeCount` drain: refuses new writes before any effect, with the error that all callers retry. */
  refuseWrites(): void {
    this.#refusesWrites = true;
  }

  methodNamed(name: string): RpcMethod<unknown, unknown> | undefined {
    return this.#inner.methodNamed(name);
  }

  methodAt(path: string): RpcMethod<unknown, unknown> | undefined {
    return this.#inner.methodAt(path);
  }

  hasService(name: string): boolean {
    return this.#inner.hasService(name);
  }

  async call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    const { clock, metrics } = this.#deps;
    const seen = request as SeenRequest;
    const isWrite = method.kind === "write" || !isIdempotent(method);
    const isBlocking = (seen.MinQueryIndex ?? 0) > 0;

    // The counter covers each request with query options, whatever its kind.
    if (seen.MinQueryIndex !== undefined) metrics.count("rpc.query");
    if (isWrite) this.#writeCount += 1;
    if (isBlocking) this.#blocking(1);

    const startMs = clock.monotonicMs();
    let failure: unknown;
    try {
      if (isWrite && this.#refusesWrites) throw new NoLeaderError();
      const reply = await this.#inner.call(method, request, signal);
      if (seen.RequireConsistent === true) metrics.timer("rpc.consistentRead", clock.monotonicMs() - startMs);
      this.#countServiceQuery(method.name, seen, isEmpty(reply));
      return reply;
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      this.#measure({ method, seen, startMs, failure });
      if (isBlocking) this.#blocking(-1);
      if (isWrite) this.#writeCount -= 1;
    }
  }

  async retain<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<RetainedReply<R>> {
    const seen = request as SeenRequest;
    if (seen.MinQueryIndex !== 0 || seen.RequireConsistent === true) {
      return { reply: await this.call(method, request, signal), dependency: undefined };
    }
    this.#deps.metrics.count("rpc.query");
    const startMs = this.#deps.clock.monotonicMs();
    let failure: unknown;
    try {
      const { reply, dependency } = await retainOrCall(this.#inner, { method, request }, signal);
      const query = { name: method.name, seen, isMissing: isEmpty(reply) };
      this.#countServiceQuery(query.name, seen, query.isMissing);
      return { reply, dependency: dependency && this.#metered(dependency, query) };
    } catch (error) {
      failure = error;
      throw error;
    } finally {
      this.#measure({ method, seen, startMs, failure });
    }
  }

  #measure(call: Required<EndedCall>): void {
    const { clock, metrics } = this.#deps;
    const timer = timers.get(call.method.name);
    if (timer !== undefined) metrics.timer(timer, clock.monotonicMs() - call.startMs);
    measureCall(this.#deps, call);
  }

  /** Counts each use of a retained reply as a query. */
  #metered(dependency: Dependency, { name, seen, isMissing }: RetainedQuery): Dependency {
    const repeated = { method: { name, kind: "read" }, seen };
    const measureUse = (): void => {
      measureCall(this.#deps, repeated);
      this.#deps.metrics.count("rpc.query");
      this.#countServiceQuery(name, seen, isMissing);
    };
    const measured = (confirmation: Confirmation): Confirmation => {
      if (confirmation !== undefined) measureUse();
      return confirmation;
    };
    return {
      confirm: () => {
        const confirmation = dependency.confirm();
        return confirmation instanceof Promise ? confirmation.then(measured) : measured(confirmation);
      },
      guarantee: (revoke) => {
        const guarantee = dependency.guarantee?.(revoke);
        return guarantee && { ...guarantee, measureUse };
      },
      countWaiting: (by) => this.#blocking(by),
      [Symbol.dispose]: () => dependency[Symbol.dispose](),
    };
  }

  #blocking(by: number): void {
    this.#blockingCount += by;
    this.#deps.metrics.gauge("rpc.queries_blocking", this.#blockingCount);
  }

  /** Counts a service query, its tags, and an empty result. */
  #countServiceQuery(
    method: string,
    { ServiceName = "", ServiceTags, Connect, Ingress }: SeenRequest,
    isMissing: boolean,
  ): void {
    const instanceKind = Connect === true ? "connect" : "service";
    const kind = Ingress === true ? "ingress" : instanceKind;
    const prefix = serviceReads.get(method)?.[kind];
    if (prefix === undefined || ServiceName === "") return;
    const { metrics } = this.#deps;
    const labels = ServiceName.length > labelLengthMax ? noLabels : this.#labelsOf(ServiceName);
    metrics.count(`${prefix}.query`, 1, labels);
    const tags = ServiceTags ?? [];
    if (tags.length > 0) {
      const labelled = tags.reduce((sum, { length }) => sum + length + 1, 0) > labelLengthMax ? [] : tags;
      const sorted = [...labelled].sort().map((value) => ({ name: "tag", value }));
      metrics.count(`${prefix}.query-tags`, 1, [...labels, ...sorted]);
    }
    if (isMissing) metrics.count(`${prefix}.not-found`, 1, labels);
  }

  #labelsOf(service: string): readonly MetricLabel[] {
    const known = this.#labels.get(service);
    if (known !== undefined) return known;
    const nowMs = this.#deps.clock.monotonicMs();
    if (nowMs - this.#labelsSinceMs >= labelsAgeMsMax) {
      this.#labels.clear();
      this.#labelsSinceMs = nowMs;
    }
    if (this.#labels.size >= labelsMax) return noLabels;
    const labels = [{ name: "service", value: service }];
    this.#labels.set(service, labels);
    return labels;
  }
}

function isEmpty(reply: unknown): boolean {
  const { ServiceNodes, Nodes } = (reply ?? {}) as {
    readonly ServiceNodes?: readonly unknown[] | null;
    readonly Nodes?: readonly unknown[] | null;
  };
  return ((ServiceNodes ?? Nodes)?.length ?? 0) === 0;
}
