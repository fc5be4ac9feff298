/**
 * Per-connection queries from the proxy to its agent. Identical concurrent requests are coalesced, since connections
 * arrive in bursts. Brief outages, such as an agent restart, do not reject connections.
 */
import { call } from "../../client/http/api.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { isTransientError } from "../../client/http/problem.ts";
import { toRecord } from "../../client/json/shape.ts";
import type { Clock } from "../../lib/clock.ts";
import type { MeshPeer } from "../host.ts";
import type { L4Upstream, Target } from "./plan.ts";
import { resolvePeerTargets } from "./peer-targets.ts";
import { targetsOf } from "./targets.ts";
import { retry } from "../../lib/async/retry.ts";

export interface AgentQueriesDeps {
  readonly client: HttpClient;
  readonly clock: Clock;
  readonly signal: AbortSignal;
}

const retryMs = 250;
/** Time after which a lookup's callers get the previous result, if that is recent. */
const lookupWaitMs = 2_000;
const recentMs = 60_000;

type Targets = readonly Target[];

export class AgentQueries {
  readonly #deps: AgentQueriesDeps;
  readonly #open = new Map<string, Promise<unknown>>();
  /** Last successful result per upstream. */
  readonly #known = new Map<string, { readonly targets: Targets; readonly atMs: number }>();

  constructor(deps: AgentQueriesDeps) {
    this.#deps = deps;
  }

  /** Resolves an upstream. Falls back to the last result while the agent is unavailable. */
  async targets(upstream: L4Upstream, trustDomain: string): Promise<readonly Target[]> {
    const { kind, name, namespace, datacenter, peer } = upstream;
    const key = JSON.stringify([kind, name, namespace, datacenter, peer]);
    const { client } = this.#deps;
    const send = (): Promise<readonly Target[]> =>
      peer === "" ? targetsOf(client, upstream, trustDomain) : resolvePeerTargets(client, upstream);
    return this.#shared<Targets>(key, (resolveEarly) => this.#lookUp(key, send, resolveEarly));
  }

  async #lookUp(
    key: string,
    send: () => Promise<Targets>,
    resolveEarly: (known: Targets) => void,
  ): Promise<Targets> {
    const { clock } = this.#deps;
    const known = this.#known.get(key);
    const isRecent = known !== undefined && clock.monotonicMs() - known.atMs < recentMs;
    using _ = isRecent ? clock.after(lookupWaitMs, () => resolveEarly(known.targets)) : undefined;

    try {
      const targets = await send();
      this.#known.set(key, { targets, atMs: clock.monotonicMs() });
      return targets;
    } catch (error) {
      if (known !== undefined && isTransientError(error)) return known.targets;
      // A later outage must not revive what the agent has refused.
      this.#known.delete(key);
      throw error;
    }
  }

  /** Returns the agent's denial reason, or `undefined` if authorized. Rejects on timeout, so the proxy fails closed. */
  async refusal(service: string, { uri, serial }: MeshPeer, timeoutMs: number): Promise<string | undefined> {
    const { client, clock, signal } = this.#deps;
    const json = { Target: service, ClientCertURI: uri, ClientCertSerial: serial };
    const endMs = clock.monotonicMs() + timeoutMs;
    const policy = { clock, signal, endMs, isRetryable: isTransientError, retryMs: () => retryMs };
    const send = (): Promise<unknown> =>
      call(client, "POST /v1/agent/connect/authorize", { json, to: (reply) => reply });
    const response = toRecord(await retry(policy, () => this.#shared(`${uri} ${serial}`, send)));
    return response["Authorized"] === true ? undefined : String(response["Reason"]);
  }

  /** Concurrent callers share one request. An early result stands until that request ends. */
  #shared<T>(key: string, send: (resolveEarly: (value: T) => void) => Promise<T>): Promise<T> {
    const open = this.#open.get(key) as Promise<T> | undefined;
    if (open !== undefined) return open;

    const pending = new Promise<T>((resolve, reject) => {
      send(resolve)
        .finally(() => this.#open.delete(key))
        .then(resolve, reject);
    });
    this.#open.set(key, pending);
    return pending;
  }
}
