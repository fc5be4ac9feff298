/** Writers of namespaces. Their routes have no check-and-set. */
import { call, send } from "../../client/http/api.ts";
import { toNamespace, type NamespaceRow } from "../data/sources/namespaces.ts";
import type { Resource } from "../writes/resource.ts";

export const namespace: Resource<NamespaceRow> = {
  identify: ({ Name }) => ({ name: Name, namespace: null, reach: "global" }),
  render: ({ Description, ACLs, Quota }) =>
    [
      `# description: ${Description}`,
      ...ACLs.PolicyDefaults.map(({ Name }) => `policy ${Name}`),
      ...ACLs.RoleDefaults.map(({ Name }) => `role ${Name}`),
      ...Object.entries(Quota).flatMap(([resource, limit]) =>
        limit === 0 ? [] : `quota ${resource} ${limit}`,
      ),
    ].join("\n"),
  find: async (agent, { Name }) => {
    const row = await call(agent, "GET /v1/namespace/{name}", { name: Name, to: toNamespace });
    return row.DeletedAt === undefined ? row : undefined;
  },
  store: (agent, row) =>
    call(agent, "PUT /v1/namespace", { json: { ...row, Usage: undefined }, to: toNamespace }),
  remove: async (agent, { Name }) => {
    await send(agent, "DELETE /v1/namespace/{name}", { name: Name });
    return true;
  },
};
