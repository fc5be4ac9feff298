/**
 * Derives the permissions that a request needs from the HTTP API table.
 *
 * A path does not always name its resources. A list covers all resources, so the result may be "partly". A registration
 * names its service in the body: unless the caller supplies that name, it counts as allowed if any name is allowed.
 */
import { isPlain } from "../../acl/rules/blocks.ts";
import { needs } from "../../acl/rules/authorizer.ts";
import type { PermissionQuery } from "../../acl/rules/explain.ts";
import { unreachable } from "../../lib/assert.ts";
import { displayText, utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { findOperation, type FoundOperation } from "../../wire/api/find-operation.ts";
import { rawParam } from "../paging.ts";
import { decodePath } from "../types.ts";

export interface ExplainedRequest {
  readonly method: string;
  /** Includes the query string. */
  readonly path: string;
  /** The resource name in the request body; "" if unknown. */
  readonly name: string;
  /** Node name of the agent that receives the request. */
  readonly nodeName: string;
  /** Looks up a local service's name by its ID. */
  readonly serviceName: (id: string) => string | undefined;
  /** Looks up the service of a local check; "" for a check of the node. */
  readonly checkService: (id: string) => string | undefined;
  readonly keyListPolicy: boolean;
}

/** Alternative sets of permissions. A request is allowed if all permissions of any one set are granted. */
export type AclAlternatives = readonly (readonly PermissionQuery[])[];

/** Returns the permissions that a request needs (none if public), or `undefined` for an unknown path or method. */
export function requiredPermissions(request: ExplainedRequest): AclAlternatives | undefined {
  const [path = "", search = ""] = request.path.split("?", 2);
  const operation = findOperation(request.method, path);
  if (operation === undefined) return undefined;
  const flags = new Set(search.split("&").map((part) => part.split("=", 1)[0]));
  if (operation.hasPeers && /(?:^|&)peer=[^&]/u.test(search)) {
    return importedReadPermissions(operation.permissions);
  }
  const isTree = flags.has("recurse") || flags.has("keys") || flags.has("deleted");
  const inPath = operation.names["key"];
  const inQuery = path.startsWith("/v1/kv-history/") ? rawParam(search, "key") : undefined;
  const keyName = inPath === undefined ? inQuery : decodePath(inPath);
  const requests = operation.permissions.map((permission) =>
    permissionQueryFor(permission, { request, operation, isTree, keyName }),
  );
  const key = requests.find(({ permission }) => permission === "key:read");
  const isListed = isTree && request.keyListPolicy && key !== undefined;
  if (isListed) return [[{ ...key, permission: "key:list", names: "one" }, ...requests]];
  return [requests, ...ownerPermissions(request, operation, requests).map((one) => [one])];
}

/** Returns the permissions that each suffice, for a route that lists those of both a node and a service. */
function ownerPermissions(
  { checkService, name }: ExplainedRequest,
  { path, names }: FoundOperation,
  listed: readonly PermissionQuery[],
): readonly PermissionQuery[] {
  if (path === "/v1/catalog/deregister") return listed;
  if (!path.startsWith("/v1/agent/check/")) return [];

  const id = names["id"];
  const service = id === undefined ? name || undefined : checkService(displayText(decodePath(id)));
  if (service === undefined) return id === undefined ? listed : [];
  return service === ""
    ? listed.filter(({ permission }) => permission === "node:write")
    : [{ permission: "service:write", name: service, names: "one" }];
}

/** See `mayReadImported` of an `Authorizer`. */
function importedReadPermissions(permissions: readonly Permission[]): AclAlternatives {
  return [
    permissions.map((permission) => ({ permission, name: "", names: "all" })),
    [{ permission: "service:write", name: "", names: "any" }],
  ];
}

interface RouteContext {
  readonly request: ExplainedRequest;
  readonly operation: FoundOperation;
  readonly isTree: boolean;
  readonly keyName: string | undefined;
}

function permissionQueryFor(
  permission: Permission,
  { request, operation, isTree, keyName }: RouteContext,
): PermissionQuery {
  const { resource } = needs[permission];
  if (resource !== "intention" && isPlain(resource)) return { permission, name: "", names: "one" };
  if (resource === "key" && keyName !== undefined) {
    return { permission, name: keyName, names: isTree ? "all" : "one" };
  }
  const name = nameFor(permission, request, operation) ?? (request.name === "" ? undefined : request.name);
  if (name !== undefined) {
    return { permission, name: resource === "key" ? utf8ByteString(name) : name, names: "one" };
  }
  return { permission, name: "", names: permission.endsWith(":write") ? "any" : "all" };
}

function nameFor(
  permission: Permission,
  request: ExplainedRequest,
  { path, names }: FoundOperation,
): string | undefined {
  const given = (name: string): string | undefined => {
    const value = names[name];
    return value === undefined ? undefined : displayText(decodePath(value));
  };

  const isOwn = path.startsWith("/v1/agent/") || path === "/v1/session/create";
  const { resource } = needs[permission];
  switch (resource) {
    case "agent":
      return request.nodeName;
    case "event":
      return given("name");
    case "query":
      return given("id");
    case "node":
    case "session":
      return given("node") ?? (isOwn && permission.endsWith(":write") ? request.nodeName : undefined);
    case "service":
    case "intention": {
      const id = path.startsWith("/v1/agent/service") ? given("id") : undefined;
      return given("service") ?? (id === undefined ? undefined : request.serviceName(id));
    }
    case "key":
    case "acl":
    case "keyring":
    case "mesh":
    case "operator":
    case "peering":
      return undefined;
    default:
      return unreachable(resource);
  }
}
