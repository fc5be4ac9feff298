/** Source for leases. It polls, since renewals have no stream topic. */
import { listLeases, type ListedLease } from "../../../client/leases/lease-list.ts";
import type { Source } from "../live.ts";
import type { Listing } from "./listing.ts";

export function leasesOf(search: string): Source<Listing<ListedLease>> {
  return {
    topics: [],
    pollIntervalMs: 1_500,
    key: `leases ${search}`,
    needs: [{ Resource: "service" }, { Resource: "node" }],
    read: async (agent, options) => {
      const page = await listLeases(agent, search, options);
      return { ...page, value: { rows: page.value, isCutOff: (page.total ?? 0) > page.value.length } };
    },
  };
}
