/**
 * Orders the xDS responses of one stream. Pure.
 *
 * Updates are make-before-break: clusters and endpoints first, then listeners and routes once those are acknowledged,
 * and last the removal of unreferenced resources. Source: Envoy's "xDS REST and gRPC protocol", section "Eventual
 * consistency considerations".
 */
import { asSliced, type MaybeSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { partsPerYield } from "../../mesh/build-pace.ts";
import type { Gaps } from "../../mesh/envoy/gaps.ts";
import type { ResourceKind } from "../../mesh/envoy/resources.ts";
import { type Changes, type Request, type Resource, Subscription } from "./subscription.ts";

/** Resources of each kind, by name. */
export type Resources = Readonly<Record<ResourceKind, ReadonlyMap<string, Resource>>>;

/** One discovery response. */
export interface Reply {
  readonly kind: ResourceKind;
  readonly nonce: string;
  readonly put: readonly { readonly name: string; readonly version: string; readonly bytes: Uint8Array }[];
  readonly removed: readonly string[];
}

export interface SessionOptions {
  /** Encodes a resource; returns `undefined` if it is invalid. */
  readonly encode: (
    kind: ResourceKind,
    name: string,
    resource: Resource,
  ) => MaybeSliced<Uint8Array | undefined>;
  /** State-of-the-world mode: every cluster or listener response lists all of them. */
  readonly isSotw: boolean;
}

interface Step {
  readonly kind: ResourceKind;
  readonly part: keyof Changes | "both";
  /** Kinds that must have no unacknowledged response before this step or any later one runs. */
  readonly after: readonly ResourceKind[];
}

interface Due {
  readonly kind: ResourceKind;
  readonly changes: Changes;
  readonly resources: Resources;
}

const steps: readonly Step[] = [
  { kind: "secret", part: "both", after: [] },
  { kind: "cluster", part: "put", after: [] },
  { kind: "endpoint", part: "put", after: [] },
  { kind: "listener", part: "both", after: ["cluster", "endpoint"] },
  { kind: "route", part: "both", after: [] },
  { kind: "cluster", part: "removed", after: ["listener", "route"] },
  { kind: "endpoint", part: "removed", after: [] },
];

const none: ReadonlyMap<string, Resource> = new Map();

export class Session {
  readonly #options: SessionOptions;
  readonly #subscriptions: Readonly<Record<ResourceKind, Subscription>> = {
    cluster: new Subscription(),
    endpoint: new Subscription(),
    listener: new Subscription(),
    route: new Subscription(),
    secret: new Subscription(),
  };
  #resources: Resources | undefined;
  /** Removed resources that the proxy still has. */
  readonly #former: Record<ResourceKind, ReadonlyMap<string, Resource>> = {
    cluster: none,
    endpoint: none,
    listener: none,
    route: none,
    secret: none,
  };
  #gaps: Gaps = {};
  #replyCount = 0;

  constructor(options: SessionOptions) {
    this.#options = options;
  }

  /** Handles a delta request. Returns `true` for a NACK. */
  receive(kind: ResourceKind, request: Request): boolean {
    return this.#subscriptions[kind].receive(request);
  }

  /** Handles a SotW request, which lists all subscribed names. Returns `true` for a NACK. */
  handleSotwRequest(
    kind: ResourceKind,
    names: readonly string[],
    request: Pick<Request, "nonce" | "refusal">,
  ): boolean {
    const known = this.#subscriptions[kind].names;
    const wanted = new Set(names);
    return this.receive(kind, {
      ...request,
      subscribe: names.filter((name) => !known.has(name)),
      unsubscribe: [...known].filter((name) => !wanted.has(name)),
      versions: {},
    });
  }

  /** Sets the desired resources. */
  update(resources: Resources, gaps: Gaps = {}): void {
    this.#gaps = gaps;
    for (const kind of this.#options.isSotw ? (["cluster", "listener"] as const) : []) {
      const before = this.#resources?.[kind] ?? none;
      const gone = [...this.#subscriptions[kind].sentNames].flatMap((name) => {
        const resource = before.get(name) ?? this.#former[kind].get(name);
        return resource === undefined || resources[kind].has(name) ? [] : [[name, resource] as const];
      });
      this.#former[kind] = new Map(gone);
    }
    const keeps = this.#options.isSotw ? gaps.keeps : undefined;
    // An SotW client does not say what it has. A new one starts after its `initial_fetch_timeout`.
    const endpoint = keeps
      ? new Map([...resources.endpoint].filter(([name]) => !keeps("endpoint", name)))
      : resources.endpoint;
    this.#resources = { ...resources, endpoint: this.#withRetained(endpoint) };
  }

  /**
   * Retains endpoints while the proxy has their cluster. A warming cluster waits up to 15 seconds for its endpoints and
   * blocks other updates meanwhile.
   */
  #withRetained(endpoint: Resources["endpoint"]): Resources["endpoint"] {
    const before = this.#resources?.endpoint ?? none;
    const left = [...this.#subscriptions.cluster.sentNames].flatMap((name) => {
      const resource = endpoint.has(name) ? undefined : before.get(name);
      return resource === undefined ? [] : [[name, resource] as const];
    });
    return left.length === 0 ? endpoint : new Map([...endpoint, ...left]);
  }

  /** Returns the next response, if one is due. Requests and updates may arrive during a pause, but no other call. */
  *next(): SlicedWork<Reply | undefined> {
    for (let due = this.#findDue(); due !== undefined; due = this.#findDue()) {
      const reply = yield* this.#buildResponse(due);
      if (reply !== undefined) return reply;
    }
    return undefined;
  }

  #findDue(): Due | undefined {
    const resources = this.#resources;
    if (resources === undefined) return undefined;
    const { keeps, requiredSecret } = this.#gaps;
    if (requiredSecret !== undefined && !this.#subscriptions.secret.has(requiredSecret)) return undefined;
    for (const { kind, part, after } of steps) {
      if (after.some((other) => this.#subscriptions[other].isBusy)) return undefined;
      const changes = this.#subscriptions[kind].changes(resources[kind], part, keeps?.bind(undefined, kind));
      if (changes !== undefined) return { kind, changes, resources };
    }
    return undefined;
  }

  /** Returns `undefined` if none of the changes can be encoded. */
  *#buildResponse({ kind, changes, resources }: Due): SlicedWork<Reply | undefined> {
    const subscription = this.#subscriptions[kind];
    const isSotw = this.#options.isSotw && (kind === "cluster" || kind === "listener");
    const former = this.#former[kind];
    // Precedes any pause, so that what arrives meanwhile finds the response on its way.
    subscription.markSent(changes, resources[kind]);

    const put: Reply["put"][number][] = [];
    for (const name of isSotw ? [...subscription.sentNames] : changes.put) {
      const resource = resources[kind].get(name) ?? former.get(name);
      if (resource === undefined) continue;
      const bytes = yield* asSliced(this.#options.encode(kind, name, resource));
      if (bytes === undefined) continue;
      if (put.push({ name, version: resource.version, bytes }) % partsPerYield === 0) yield;
    }
    if (changes.put.length > 0 && put.length + changes.removed.length === 0) return undefined;

    const nonce = (this.#replyCount += 1).toString(16).padStart(8, "0");
    subscription.awaitAck(nonce, changes.put);
    this.#invalidateChildren(kind, changes.put, resources);
    return { kind, nonce, put, removed: changes.removed };
  }

  /** Forces a resend of endpoints after a cluster update, and of routes after a listener update. */
  #invalidateChildren(kind: ResourceKind, names: readonly string[], resources: Resources): void {
    if (kind === "cluster") this.#subscriptions.endpoint.forget(names);
    if (kind !== "listener") return;
    const routes = names.flatMap((name) =>
      routesOf(JSON.stringify(resources.listener.get(name)?.value ?? "")),
    );
    this.#subscriptions.route.forget(routes);
  }
}

/** Returns the RDS route names that a listener references. Field names may be camelCase or snake_case. */
function routesOf(json: string): readonly string[] {
  const found = json.matchAll(/"route(?:ConfigN|_config_n)ame":("(?:[^"\\]|\\.)*")/gu);
  return [...found].map(([, name]) => JSON.parse(name ?? '""') as string);
}
