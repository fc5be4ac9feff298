import { authorize, type Permission } from "../../../client/acl/acl.ts";
import type { Source } from "../live.ts";

/** Checks each permission for the current token. All are granted if ACLs are disabled. */
export function permissionsTo(permissions: readonly Permission[]): Source<readonly boolean[]> {
  return {
    key: `rights:${JSON.stringify(permissions)}`,
    topics: [],
    pollIntervalMs: 60_000,
    read: async (agent, options) => ({ value: await authorize(agent, permissions, options), index: "0" }),
  };
}
