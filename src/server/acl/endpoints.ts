/** All `ACL.*` endpoints except those for login. */
import { aclReplicationStatus } from "../../wire/rpc/acl-methods.ts";
import { AclReplicationStatus } from "../../wire/structs/acl-requests.ts";
import { type AnyEndpoint, endpoint, forStrangersToo } from "../context.ts";
import { aclBootstrapEndpoints } from "./bootstrap.ts";
import { aclSelfEndpoints } from "./self-endpoints.ts";
import { aclPolicyEndpoints } from "./policy-endpoints.ts";
import { aclRoleEndpoints } from "./role-endpoints.ts";
import { aclTokenEndpoints } from "./token-endpoints.ts";

/** Requires no permission: monitoring tools poll it. */
const replicationStatus = endpoint({
  method: aclReplicationStatus,
  handle: async ({ aclReplication }) => aclReplication?.status ?? AclReplicationStatus.zero,
});

export const aclEndpoints: readonly AnyEndpoint[] = [
  ...aclBootstrapEndpoints,
  // Agents resolve any token, with its policies and roles, through these.
  ...forStrangersToo([...aclTokenEndpoints, ...aclPolicyEndpoints, ...aclRoleEndpoints, ...aclSelfEndpoints]),
  replicationStatus,
];
