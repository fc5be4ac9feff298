/**
 * Derives the permissions that a request needs from the HTTP API table.
 *
 * A path does not always name its resources. A list covers all resources, so the result may be "partly". A registration
 * names its service in the body: unless the caller supplies that name, it counts as allowed if any name is allowed.
 */
import { isPlain } from "../../acl/rules/blocks.ts";
import { needs } from "../../acl/rules/authorizer.ts";
import type { PermissionQuery } from "../../acl/rules/explain.ts";
import { sequencePrefix } from "../../domain/sequence-keys.ts";
import { unreachable } from "../../lib/assert.ts";
import { displayText, utf8ByteString } from "../../lib/bytes/byte-string.ts";
import type { Permission } from "../../wire/acl/permission.ts";
import { findOperation, type FoundOperation } from "../../wire/api/find-operation.ts";
import { namedKeys, type NamedKey } from "../kv/named-keys.ts";
import { decodePath, QueryParams } from "../types.ts";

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

export interface NeededPermission extends PermissionQuery {
  /** The request gets nothing unless the permission covers all these names. Others only filter its results. */
  readonly isRequired?: boolean;
}

/** Alternative sets of permissions. A request is allowed if all permissions of any one set are granted. */
export type AclAlternatives = readonly (readonly NeededPermission[])[];

/** Returns the permissions that a request needs (none if public), or `undefined` for an unknown path or method. */
export function requiredPermissions(request: ExplainedRequest): AclAlternatives | undefined {
  const [, path = "", search = ""] = /^([^?]*)\??(.*)$/su.exec(request.path) ?? [];
  const operation = findOperation(request.method, path);
  if (operation === undefined) return undefined;
  if (operation.hasPeers && /(?:^|&)peer=[^&]/u.test(search)) {
    return importedReadPermissions(operation.permissions);
  }

  const { keys: reach, names, permissions } = operation;
  const keys = reach === "none" ? [] : namedKeys(reach, decodePath(names["key"] ?? ""), search);
  const topics = reach !== "none" && reach.in === "topics" ? new QueryParams(search).all("topic") : [];
  const hasOnlyKeyTopics = topics.length > 0 && topics.length === keys.length;
  const needed = permissions.flatMap((permission) => {
    if (keys.length === 0 || needs[permission].resource !== "key") {
      return hasOnlyKeyTopics ? [] : neededPermission(permission, request, operation);
    }
    const all = keys.flatMap((key) => keyPermissions(permission, key));
    return all.filter((one) => request.keyListPolicy || one.permission !== "key:list");
  });
  const owners = ownerPermissions(request, operation, needed);
  return owners.length === 1 ? [owners] : [needed, ...owners.map((one) => [one])];
}

function keyPermissions(
  permission: Permission,
  { key, extent, needsNoList }: NamedKey,
): readonly NeededPermission[] {
  const one = { permission, name: key, names: "one" } as const;
  if (extent === "key" || extent === "item") return [one];
  if (permission === "key:write") return [{ ...one, names: "all", isRequired: true }];

  const name = extent === "prefix" ? key : sequencePrefix(key);
  if (extent === "queue") return [key, name].map((each) => ({ ...one, name: each, isRequired: true }));
  const rows = { permission, name, names: "all" } as const;
  return needsNoList === true ? [rows] : [{ ...one, permission: "key:list", isRequired: true }, rows];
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
  if (service === undefined) return listed;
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

function neededPermission(
  permission: Permission,
  request: ExplainedRequest,
  operation: FoundOperation,
): NeededPermission {
  // These routes need each of their permissions. Elsewhere, the rows or the body may select among them.
  const isRequired =
    operation.path === "/v1/internal/ui/metrics-proxy/{path}" ||
    operation.permissions.some((one) => needs[one].resource === "operator");
  const { resource } = needs[permission];
  if (resource !== "intention" && isPlain(resource)) {
    return { permission, name: "", names: "one", isRequired };
  }

  const inPath = nameFor(permission, request, operation);
  if (inPath !== undefined) return { permission, name: inPath, names: "one", isRequired: true };
  if (request.name === "") {
    return { permission, name: "", names: permission.endsWith(":write") ? "any" : "all", isRequired };
  }
  const name = resource === "key" ? utf8ByteString(request.name) : request.name;
  return { permission, name, names: "one", isRequired };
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
