/** Keeps everything that the caller may not read out of an explanation. */
import { peerAuthorizer, permissionDenied, probing, type Authorizer } from "../../acl/authorizer.ts";
import { filterSliced, forEachSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Slicer } from "../../lib/scheduling/slicer.ts";
import type { Rpc, RpcMethod } from "../../wire/rpc/method.ts";
import { catalogNodeServices, healthServiceNodes } from "../../wire/rpc/methods.ts";
import type { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { instanceId } from "../../wire/summaries/healthy.ts";
import { rowsOf, type Rows } from "./run.ts";

/** The object that a name refers to. */
export interface Target {
  readonly Lookup: string;
  readonly Subject: string;
  readonly Namespace: string;
  readonly Peer: string;
}

/** Throws `PermissionDeniedError`. Rules are case-sensitive and DNS is not, so lower case counts too. */
export function requireTarget(caller: Authorizer, { Lookup, Subject, ...where }: Target): void {
  if (Subject === "" || Lookup === "role") return;
  const authorizer = peerAuthorizer(caller.in(where.Namespace), where.Peer);
  const permission = Lookup === "node" || Lookup === "query" ? (`${Lookup}:read` as const) : "service:read";
  if (probing(authorizer).may(permission, Subject.toLowerCase())) return;
  if (!authorizer.may(permission, Subject)) throw permissionDenied(authorizer, permission, Subject);
}

interface Caller {
  readonly token: string;
  readonly authorizer: Authorizer;
  readonly hasAcls: boolean;
}

/** The fields that widen a catalog read. */
interface Scope {
  readonly Datacenter?: string;
  readonly PeerName?: string;
  readonly Connect?: boolean;
  readonly Ingress?: boolean;
}

/** Tests whether the caller may read any possible reply. In another datacenter, its token may have other rights. */
export function readsAll(
  { authorizer, hasAcls }: Caller,
  {
    method,
    request,
  }: { readonly method: Pick<RpcMethod<unknown, unknown>, "name" | "namespace">; readonly request: Scope },
  datacenter: string,
): boolean {
  if (request.Datacenter !== datacenter) return !hasAcls;
  if (authorizer.isUnlimited) return true;
  if (request.Connect === true || request.Ingress === true) return false;
  const here = peerAuthorizer(probing(authorizer).in(method.namespace ?? ""), request.PeerName ?? "");
  if (!here.mayAll("node:read", "")) return false;
  if (method.name === catalogNodeServices.name) return true;
  return method.name === healthServiceNodes.name && here.mayAll("service:read", "");
}

/**
 * Wraps the `Rpc` of a run with the DNS token. Unless the caller may read any reply, the resolver gets the caller's own
 * reply, less the rows that the DNS token lacks. So the servers alone decide what the caller sees.
 */
export function narrowedRpc(
  rpc: Rpc,
  caller: Caller,
  deps: { readonly rpc: Rpc; readonly datacenter: string; readonly slicer: Slicer },
): Rpc {
  return {
    call: async <Q, R>(method: RpcMethod<Q, R>, request: Q): Promise<R> => {
      if (readsAll(caller, { method, request: request as Scope }, deps.datacenter)) {
        return rpc.call(method, request);
      }
      const [own, served] = await Promise.all([
        deps.rpc.call(method, { ...request, Token: caller.token }),
        rpc.call(method, request),
      ]);
      const { Nodes: instances, node } = rowsOf(method, own);
      const other = rowsOf(method, served);
      if (node !== undefined && other.node === undefined) return served;
      return instances.length === 0
        ? own
        : { ...own, Nodes: await deps.slicer.run(shared(instances, other)) };
    },
  };
}

function* shared(
  instances: readonly CheckServiceNode[],
  other: Rows,
): SlicedWork<readonly CheckServiceNode[]> {
  const ids = new Set<string>();
  yield* forEachSliced(other.Nodes, (one) => ids.add(instanceId(one)));
  return yield* filterSliced(instances, (one) => ids.has(instanceId(one)));
}
