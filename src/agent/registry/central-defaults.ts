/**
 * Merges central defaults from config entries into local proxies.
 *
 * The original registration is kept and merged again whenever a default changes. As in Consul, the catalog gets the
 * merged form. Source: Consul 1.16's agent/service_manager.go.
 */
import { within } from "../../lib/async/pause.ts";
import { localServiceId } from "../../domain/local-ids.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { mergeServiceConfig, queryFor } from "../../mesh/service-config/merge.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import { serviceConfigCache } from "../../wire/rpc/cache-types.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { cacheTypeIn } from "../../wire/rpc/namespaces.ts";
import { ServiceConfigRequest, type ServiceConfigResponse } from "../../wire/structs/service-config.ts";
import type { AgentCache, CacheSubscription } from "../cache/cache.ts";
import { sameService } from "../same.ts";
import type { LocalState, Origin } from "./local-state.ts";
import { registrationToken, type OwnTokens } from "./registration-token.ts";

export interface CentralDefaultsDeps {
  readonly state: LocalState;
  readonly cache: Pick<AgentCache, "follow" | "get">;
  readonly clock: Clock;
  readonly log: Log;
  readonly datacenter: string;
  /** `enable_central_service_config` */
  readonly isOn: boolean;
  readonly tokens: Omit<OwnTokens, "agent">;
  /** Runs a change as a command of the queue. */
  submit(change: () => void): void;
}

/** Keeps a proxy's defaults in the cache until it is disposed. */
export interface Prefetch extends Disposable {
  /** Resolves when the servers respond, fail or time out. */
  readonly ready: Promise<void>;
}

interface Proxy {
  readonly service: NodeService;
  readonly origin: Origin;
  readonly defaults: CacheSubscription<ServiceConfigResponse>;
}

/** Maximum time that a registration waits for its defaults. Without servers they are merged later. */
const prefetchMaxMs = 500;
/** Maximum time that the first sync waits for defaults. */
const fetchMissingMaxMs = 3_000;

export class CentralDefaults {
  readonly #deps: CentralDefaultsDeps;
  readonly #proxies = new Map<string, Proxy>();

  constructor(deps: CentralDefaultsDeps) {
    this.#deps = deps;
  }

  /**
   * Fetches defaults before `put`, so that a proxy never appears without them. Returns `undefined` for other services.
   */
  prefetch(service: NodeService, token: string): Prefetch | undefined {
    if (!this.#hasDefaults(service)) return undefined;
    const { promise: ready, resolve } = Promise.withResolvers<void>();
    const defaults = this.#follow(service, { token, fromConfig: false }, resolve);
    const late = this.#deps.clock.after(prefetchMaxMs, resolve);
    if (defaults.reply !== undefined) resolve();
    return {
      ready,
      [Symbol.dispose]: () => {
        late[Symbol.dispose]();
        defaults[Symbol.dispose]();
      },
    };
  }

  /** Fetches the defaults that have not arrived, cutting their backoff short. Resolves also on a failure or timeout. */
  async fetchMissing(): Promise<void> {
    const { cache, clock } = this.#deps;
    const fetches = [...this.#proxies.values()]
      .filter(({ defaults }) => defaults.reply === undefined)
      .map(({ service, origin }) => cache.get(...this.#query(service, origin)));
    await within(clock, fetchMissingMaxMs, Promise.allSettled(fetches));
  }

  /** Stores a service in the local state, merging the available defaults into a proxy. */
  put(service: NodeService, origin: Origin): void {
    const { state, submit } = this.#deps;
    const changed = (): void => submit(() => this.#merge(localServiceId(service)));
    // Subscribes before unsubscribing, or the cache would drop the defaults of a re-registered proxy.
    const defaults = this.#hasDefaults(service) ? this.#follow(service, origin, changed) : undefined;
    this.forget(localServiceId(service));
    if (defaults === undefined) return state.putService(service, origin);
    const proxy = { service, origin, defaults };
    this.#proxies.set(localServiceId(service), proxy);
    state.putService(this.#merged(proxy) ?? service, origin);
  }

  /** Follows the defaults with the current tokens. A proxy keeps the old ones until the servers respond. */
  tokenChanged(): void {
    for (const [id, proxy] of this.#proxies) {
      if (proxy.origin.token !== "") continue;
      const defaults = this.#follow(proxy.service, proxy.origin, () =>
        this.#deps.submit(() => this.#merge(id)),
      );
      proxy.defaults[Symbol.dispose]();
      this.#proxies.set(id, { ...proxy, defaults });
      if (defaults.reply !== undefined) this.#merge(id);
    }
  }

  /** Returns a proxy as it was registered, if defaults apply to it. */
  unmerged(id: string): NodeService | undefined {
    return this.#proxies.get(id)?.service;
  }

  forget(id: string): void {
    this.#proxies.get(id)?.defaults[Symbol.dispose]();
    this.#proxies.delete(id);
  }

  #hasDefaults({ Kind }: NodeService): boolean {
    return this.#deps.isOn && Kind !== "" && Kind !== "typical";
  }

  #follow(
    service: NodeService,
    origin: Origin,
    changed: () => void,
  ): CacheSubscription<ServiceConfigResponse> {
    return this.#deps.cache.follow(...this.#query(service, origin), changed);
  }

  #query(service: NodeService, origin: Origin): [typeof serviceConfigCache, ServiceConfigRequest] {
    const request = ServiceConfigRequest.make({
      ...queryFor(service),
      Datacenter: this.#deps.datacenter,
      Token: registrationToken(origin, this.#deps.tokens),
    });
    return [cacheTypeIn(serviceConfigCache, service.Namespace), request];
  }

  #merge(id: string): void {
    const { state, log } = this.#deps;
    const [proxy, present] = [this.#proxies.get(id), state.service(id)];
    if (proxy === undefined || present === undefined) return;
    const { error } = proxy.defaults;
    if (error !== undefined) {
      return log.debug("failed to fetch central defaults for a proxy", {
        service: id,
        error: messageOf(error),
      });
    }
    const next = this.#merged(proxy);
    if (next !== undefined && !sameService(next, present)) state.putService(next, proxy.origin);
  }

  /** Returns `undefined` if the defaults exceed their size limit. The proxy's xDS stream then fails alike. */
  #merged({ service, defaults }: Proxy): NodeService | undefined {
    if (defaults.reply === undefined) return service;
    try {
      return mergeServiceConfig(service, defaults.reply);
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      this.#deps.log.warn("cannot merge central defaults into a proxy", {
        service: localServiceId(service),
        error: error.message,
      });
      return undefined;
    }
  }
}
