import type { Permission } from "../../../client/acl/acl.ts";

/** Permission to create and delete peerings. */
export const peeringWrite: Permission = { Resource: "peering", Access: "write" };

/** Permission to change exported services. */
export const meshWrite: Permission = { Resource: "mesh", Access: "write" };
