import type { Permission } from "../../../client/acl/acl.ts";

export const aclWrite: Permission = { Resource: "acl", Access: "write" };
