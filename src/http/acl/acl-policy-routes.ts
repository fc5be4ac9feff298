/** `/v1/acl/polic…` and `/v1/acl/role…`. Source: Consul's HTTP API. */
import { displayText } from "../../lib/bytes/byte-string.ts";
import { aclPolicyApi } from "../../wire/api/acl.ts";
import { AclPolicy, AclRole } from "../../wire/structs/acl.ts";
import { parseAclBody, parseAclObject } from "./acl-bodies.ts";
import { requiredPathName } from "../catalog/discovery.ts";
import { routesOf } from "../table-routes.ts";
import { decodePath, HttpError, type Route, type RoutedRequest } from "../types.ts";
import type { Addressed } from "../namespaces/tenancy.ts";

/** A policy name may contain a slash, which Consul's client escapes twice. */
function parsePolicyName(request: RoutedRequest): { readonly PolicyName: string } {
  const name = requiredPathName(request, "Missing policy Name").replaceAll("+", " ");
  return { PolicyName: displayText(decodePath(name)) };
}

async function parseNewPolicy(request: RoutedRequest): Promise<Addressed<{ readonly Policy: AclPolicy }>> {
  const body = await parseAclBody(request, AclPolicy, "Policy decoding failed");
  if (body.value.ID !== "") throw new HttpError(400, "Cannot specify the ID when creating a new policy");
  return body.map((Policy) => ({ Policy }));
}

async function parsePolicy(request: RoutedRequest): Promise<Addressed<{ readonly Policy: AclPolicy }>> {
  return (await parseAclObject(request, AclPolicy, "Policy")).map((Policy) => ({ Policy }));
}

async function parseRole(request: RoutedRequest): Promise<Addressed<{ readonly Role: AclRole }>> {
  return (await parseAclObject(request, AclRole, "Role")).map((Role) => ({ Role }));
}

export const aclPolicyRoutes: readonly Route[] = routesOf(aclPolicyApi, {
  "/v1/acl/policy": { PUT: { parse: parseNewPolicy } },
  "/v1/acl/policy/{id}": { PUT: { parse: parsePolicy } },
  "/v1/acl/policy/name/{name}": { GET: { parse: parsePolicyName } },
  "/v1/acl/role": { PUT: { parse: parseRole } },
  "/v1/acl/role/{id}": { PUT: { parse: parseRole } },
});
