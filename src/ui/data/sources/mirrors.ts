/** Source for the mirrors of all namespaces. It is polled, since their lag changes without a write. */
import { listMirrors, type Mirror } from "../../../client/mirrors/mirrors.ts";
import type { Source } from "../live.ts";

export const mirrors: Source<readonly Mirror[]> = {
  key: "mirrors",
  topics: [],
  pollIntervalMs: 3_000,
  read: async (agent, { signal }) => ({
    value: await listMirrors(agent, { namespace: "*", ...(signal && { signal }) }),
    index: "0",
  }),
};
