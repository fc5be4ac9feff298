/** The permissions of each kind of row. Methods name them as `checks`, and their handlers execute them. */
import type { CheckServiceNode, HealthCheck } from "../structs/catalog.ts";
import type { Checks, Extent, Access } from "./access.ts";
import type { Permission } from "./permission.ts";

function onName(permission: Permission, extent?: Extent): Checks<string> {
  return [{ permission, on: (name) => name, extent }];
}

export const aclRead = onName("acl:read");
export const aclWrite = onName("acl:write");
export const eventWrite = onName("event:write");
export const intentionRead = onName("intention:read", "qualified");
export const intentionWrite = onName("intention:write", "qualified");
export const keyRead = onName("key:read");
export const keyWrite = onName("key:write");
export const treeWrite = onName("key:write", "prefix");
export const nodeRead = onName("node:read");
export const nodeWrite = onName("node:write");
export const peerWrite = onName("peering:write");
export const queryRead = onName("query:read");
export const queryWrite = onName("query:write");
export const serviceRead = onName("service:read");
export const serviceWrite = onName("service:write");
export const qualifiedServiceRead = onName("service:read", "qualified");
/** These two take the name of the session's node. */
export const sessionRead = onName("session:read");
export const sessionWrite = onName("session:write");

export const instanceRead: Checks<CheckServiceNode> = [
  { permission: "node:read", on: ({ Node }) => Node?.Node ?? "" },
  { permission: "service:read", on: ({ Service }) => Service?.Service ?? "" },
];

export const serviceNodeRead: Checks<Pick<HealthCheck, "Node" | "ServiceName">> = [
  { permission: "node:read", on: ({ Node }) => Node },
  { permission: "service:read", on: ({ ServiceName }) => ServiceName },
];

export const checkRead: Checks<Pick<HealthCheck, "Node" | "ServiceName">> = [
  { permission: "node:read", on: ({ Node }) => Node },
  {
    permission: "service:read",
    on: ({ ServiceName }) => ServiceName,
    when: ({ ServiceName }) => ServiceName !== "",
  },
];

export const txnAccess: Access<unknown> = {
  custom: {
    reason: "Each operation has its own permissions, and a denial is a result of that operation.",
    permissions: ["key:read", "key:write", "node:read", "node:write", "service:read", "service:write"],
  },
};
