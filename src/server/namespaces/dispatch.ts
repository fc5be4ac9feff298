/** Resolves the namespace of a request, and runs its endpoint there. */
import {
  anyNamespace,
  foldNamespace,
  namespaceNameProblem,
  namespaceRefusedText,
  quotaExceededText,
} from "../../domain/namespaces.ts";
import { TokenBucket } from "../../lib/async/token-bucket.ts";
import { getNamespace } from "../../state/namespaces/table.ts";
import type { Namespace } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { tokenNamespace } from "../../wire/rpc/namespaces.ts";
import { serverSecret } from "../acl/local-access.ts";
import type { TokenCaller } from "../caller.ts";
import type { RootContext, Endpoint } from "../context.ts";
import { type EndpointCall, handleAuthorized } from "../reauthorize.ts";
import { BoundCaller, contextIn } from "./binding.ts";
import { acrossNamespaces } from "./wildcard.ts";

interface Tenant {
  readonly context: RootContext;
  readonly requests: TokenBucket;
}

type TokenCall = EndpointCall & { readonly caller: TokenCaller };

export class NamespaceDispatcher {
  readonly #root: RootContext;
  /** By stored row, so an entry ends with an update or the deletion of its namespace. */
  readonly #tenants = new WeakMap<Namespace, Tenant>();

  constructor(root: RootContext) {
    this.#root = root;
  }

  /** `given` is the namespace of the called method. Throws or rejects with `RpcError` if the endpoint refuses it. */
  handle(call: TokenCall, given: string | undefined): Promise<unknown> {
    const { endpoint, request, caller } = call;
    const namespace = given === undefined ? "" : resolveNamespace(call, given);
    if (namespace === "") return handleAuthorized(this.#root, call);
    if (namespace === anyNamespace) {
      // A wildcard must not get a namespace's tokens past its rate.
      this.#admit(caller, caller.tokenNamespace, endpoint);
      return handleAuthorized(this.#root, { ...call, endpoint: acrossNamespaces(endpoint) });
    }
    const problem = namespaceNameProblem(namespace);
    if (problem !== undefined) throw new RpcError(problem);
    const bound = new BoundCaller(caller, caller.scope.in(namespace));
    return handleAuthorized(this.#admit(caller, namespace, endpoint), { endpoint, request, caller: bound });
  }

  /** Counts a request against the namespace's rate, and returns its context. */
  #admit(caller: TokenCaller, namespace: string, { isUnmetered }: Endpoint<unknown, unknown>): RootContext {
    const root = this.#root;
    const row = getNamespace(caller.scope, namespace);
    if (row === undefined) return contextIn(root, namespace);
    const rate = row.Quota?.RequestsPerSecond ?? 0;
    let tenant = this.#tenants.get(row);
    if (tenant === undefined) {
      tenant = { context: contextIn(root, namespace), requests: new TokenBucket({ rate, burst: rate }) };
      this.#tenants.set(row, tenant);
    }
    if (rate === 0 || isUnmetered === true) return tenant.context;
    // A stranger must not use up the rate, and the leader must be able to expire sessions.
    if (isServerSecret(root, caller.secret) || !caller.authorizer.in(namespace).mayNamespace("read"))
      return tenant.context;
    caller.isMetered = true;
    if (tenant.requests.take(root.clock.monotonicMs())) return tenant.context;
    root.metrics.count("namespace.rate_limited", 1, [{ name: "namespace", value: namespace }]);
    throw new RpcError(`${quotaExceededText}: "${namespace}" may send ${rate} requests per second`);
  }
}

function resolveNamespace({ endpoint: { tenancy }, caller }: TokenCall, given: string): string {
  if (tenancy === "cluster") return "";
  // As in Consul, a token's namespace says nothing about those of a peer.
  if (given === tokenNamespace)
    return tenancy === undefined || caller.scope.peerName !== "" ? "" : caller.tokenNamespace;
  const namespace = foldNamespace(given);
  if (tenancy === undefined && namespace !== "") throw new RpcError(namespaceRefusedText);
  return namespace;
}

function isServerSecret({ store }: RootContext, secret: string): boolean {
  return secret !== "" && secret === serverSecret(store);
}
