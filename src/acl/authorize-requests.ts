/** Evaluates clients' authorization requests. Source: Consul's acl.Enforce. */
import { quoteGo } from "../lib/go/quote.ts";
import { resources, type Permission } from "../wire/acl/permission.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { AclAuthorizationRequest, AclAuthorizationResponse } from "../wire/structs/acl-requests.ts";
import { probing, type Authorizer } from "./authorizer.ts";

/** Returns each request with its decision. Throws `RpcError` for an unknown resource or access level. */
export function authorizeAll(
  authorizer: Authorizer,
  requests: readonly AclAuthorizationRequest[],
): readonly AclAuthorizationResponse[] {
  return requests.map((request) => ({
    ...request,
    Allow: decide(
      probing(request.Namespace ? authorizer.in(request.Namespace.toLowerCase()) : authorizer),
      request,
    ),
  }));
}

function decide(authorizer: Authorizer, { Resource, Segment, Access }: AclAuthorizationRequest): boolean {
  const resource = resources.find((one) => one === Resource);
  if (resource === undefined) throw new RpcError(`Invalid ACL resource requested: ${quoteGo(Resource)}`);
  const level = Access.toLowerCase();
  if (level === "read" || level === "write") {
    return authorizer.may(`${resource}:${level}` as Permission, Segment);
  }
  if (level === "read-any") return authorizer.maySome(`${resource}:read`);
  if (resource === "key" && level === "list") return authorizer.mayAll("key:list", Segment);
  if (resource === "key" && level === "write-prefix") return authorizer.mayAll("key:write", Segment);
  throw new RpcError(`Invalid access level for ${resource} resource: ${Access}`);
}
