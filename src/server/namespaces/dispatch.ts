/** Resolves the namespace of a request, and runs its endpoint there. */
import { assert } from "../../lib/assert.ts";
import { errorText } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { probing, isStranger, strangerDenied } from "../../acl/authorizer.ts";
import { anyNamespace, foldNamespace, namespaceNameProblem, namespaceText } from "../../domain/namespaces.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { getOrCreate } from "../../lib/collections/get-or-create.ts";
import { getNamespace, namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { Namespace } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { tokenNamespace } from "../../wire/rpc/namespaces.ts";
import type { TokenCaller } from "../caller.ts";
import type { RootContext, Tenant } from "../context.ts";
import { type EndpointCall, handleAuthorized } from "../reauthorize.ts";
import { BoundCaller, contextIn } from "./binding.ts";
import { acrossNamespaces } from "./wildcard.ts";
import { rateClassOf, type RateClass } from "./rate-class.ts";

type TokenCall = EndpointCall & {
  readonly caller: TokenCaller;
  readonly isFollowUp?: true | undefined;
  /** Collects the keys that the request holds until it ends. */
  readonly exemptions?: string[];
};

type BucketName = RateClass | `${RateClass} follow-up`;

/** Average number of further calls per request. The sender marks them, so they need a bound too. */
const followUpsMax = 16;

export class NamespaceDispatcher {
  readonly #root: RootContext;
  /** By stored row, so an entry ends with an update or the deletion of its namespace. */
  readonly #contexts = new WeakMap<Namespace, RootContext>();
  /** By name, so that an update of a namespace does not refill its rate. */
  readonly #buckets = new Map<string, Map<BucketName, TokenBucket>>();
  /** Keys of the running requests that are exempt from a rate. */
  readonly #exemptions = new Set<string>();

  constructor(root: RootContext) {
    this.#root = root;
  }

  /** `given` is the namespace of the called method. Throws or rejects with `RpcError` if the endpoint refuses it. */
  handle(call: TokenCall, given: string | undefined): Promise<unknown> {
    return call.endpoint.exemptionKey === undefined
      ? this.#dispatch(call, given)
      : this.#dispatchKeyed(call, given);
  }

  async #dispatchKeyed(call: TokenCall, given: string | undefined): Promise<unknown> {
    const exemptions: string[] = [];
    try {
      return await this.#dispatch({ ...call, exemptions }, given);
    } finally {
      for (const key of exemptions) this.#exemptions.delete(key);
    }
  }

  #dispatch(call: TokenCall, given: string | undefined): Promise<unknown> {
    const { endpoint, request, caller } = call;
    const namespace = given === undefined ? "" : resolveNamespace(call, given);
    if (endpoint.spansNamespaces === true && namespace !== anyNamespace) {
      const spanning = Object.assign(new BoundCaller(caller, caller.scope.in(namespace).hidden()), {
        enter: (name: string) => this.#enter(call, name),
      });
      return endpoint.handle(this.#root, request, spanning);
    }
    const isHome =
      namespace === "" &&
      (!caller.scope.hasNamespaces ||
        endpoint.method.tenancy !== "namespace" ||
        caller.tokenNamespace === "");
    if (isHome) return handleAuthorized(this.#root, call);
    if (namespace === anyNamespace) {
      // A wildcard must not get a namespace's tokens past its rate.
      this.#admit(call, caller.tokenNamespace);
      return handleAuthorized(this.#root, { ...call, endpoint: acrossNamespaces(endpoint) });
    }
    assert(endpoint.method.tenancy === "namespace", "only a namespaced method enters a namespace");
    const tenant = this.#enter(call, namespace);
    return handleAuthorized(tenant.server, { endpoint, request, caller: tenant.caller });
  }

  #enter(call: TokenCall, namespace: string): Tenant {
    const { caller } = call;
    const problem = namespaceNameProblem(namespaceText(namespace));
    if (problem !== undefined) throw new RpcError(problem);
    const bound = new BoundCaller(caller, caller.scope.in(namespace), screenStranger(call, namespace));
    return { server: this.#admit(call, namespace), caller: bound };
  }

  /** Counts a request against the namespace's rate, and returns its context. */
  #admit(call: TokenCall, namespace: string): RootContext {
    const { endpoint, request, caller, isFollowUp } = call;
    const root = this.#root;
    const row = getNamespace(caller.scope, namespace);
    if (row === undefined) return contextIn(root, namespace);

    const rate = row.Quota?.RequestsPerSecond ?? 0;
    let context = this.#contexts.get(row);
    if (context === undefined) {
      context = contextIn(root, namespace);
      this.#contexts.set(row, context);
    }

    if (rate === 0 || caller.admittedIn?.has(namespace) === true) return context;
    if (this.#claimExemption(call, context.store)) return context;
    // A stranger must not use up the rate.
    if (isStranger(caller.authorizer, namespace)) return context;

    caller.isMetered = true;
    const rateClass = rateClassOf(endpoint.method, request, {
      isMember: caller.tokenNamespace === namespace,
    });
    const bucket =
      isFollowUp === true
        ? this.#bucketOf(row.Name, `${rateClass} follow-up`, followUpsMax * rate)
        : this.#bucketOf(row.Name, rateClass, rate);
    if (bucket.take(root.clock.monotonicMs())) {
      caller.admittedIn ??= new Set();
      caller.admittedIn.add(namespace);
      return context;
    }

    root.metrics.count("namespace.rate_limited", 1, [{ name: "namespace", value: namespace }]);
    throw new RpcError(errorText(codes.namespaceRateExceeded, namespace, rate));
  }

  #claimExemption({ endpoint, request, caller, exemptions }: TokenCall, scope: Scope): boolean {
    if (endpoint.isUnmetered?.(request, scope, new BoundCaller(caller, scope)) !== true) return false;
    if (exemptions === undefined) return true;
    const key = JSON.stringify([scope.namespace, endpoint.method.name, endpoint.exemptionKey?.(request)]);
    if (this.#exemptions.has(key)) return false;
    this.#exemptions.add(key);
    exemptions.push(key);
    return true;
  }

  #bucketOf(name: string, bucketName: BucketName, rate: number): TokenBucket {
    const options = { rate, burst: rate };
    const buckets = getOrCreate(this.#buckets, name, () => {
      this.#pruneBuckets();
      return new Map<BucketName, TokenBucket>();
    });
    const bucket = getOrCreate(buckets, bucketName, () => new TokenBucket(options));
    bucket.configure(options);
    return bucket;
  }

  /** Drops the buckets of deleted namespaces once they are the majority, which amortizes the scan. */
  #pruneBuckets(): void {
    const { store } = this.#root;
    if (this.#buckets.size <= 2 * namespaces.scan(store).size) return;
    for (const name of this.#buckets.keys()) if (!namespaces.has(store, name)) this.#buckets.delete(name);
  }
}

/**
 * Keeps a token without any permission in a namespace from probing it by indexes, wake-ups and error texts. Returns
 * true if a read must see it empty. Throws `PermissionDeniedError` for a write from another team's namespace.
 */
function screenStranger({ endpoint, caller }: TokenCall, namespace: string): boolean {
  const authorizer = caller.latestAuthorizer();
  if (authorizer === undefined || endpoint.servesStrangers === true || caller.scope.peerName !== "") {
    return false;
  }
  if (endpoint.method.kind !== "write") {
    return !authorizer.isUnlimited && authorizer.tokenNamespace !== namespace;
  }
  // The other namespaces get cluster-wide permissions only through their default policies.
  const isConfined =
    authorizer.tokenNamespace !== "" &&
    isStranger(authorizer, namespace) &&
    !probing(authorizer).maySome("node:write") &&
    !authorizer.may("mesh:write");
  if (isConfined) throw strangerDenied(authorizer, namespaceText(namespace));
  return false;
}

/** Throws `RpcError` if the method has no namespaces. */
export function resolveNamespace(
  { endpoint, caller }: Pick<TokenCall, "endpoint" | "caller">,
  given: string,
): string {
  const { tenancy, ignoresNamespace } = endpoint.method;
  if (ignoresNamespace === true) return "";
  // As in Consul, a token's namespace says nothing about those of a peer.
  if (given === tokenNamespace) {
    return tenancy === "cluster" || caller.scope.peerName !== "" ? "" : caller.tokenNamespace;
  }
  const namespace = foldNamespace(given);
  if (tenancy === "cluster" && namespace !== "") throw new RpcError(codes.namespaceRefused.text);
  return namespace;
}
