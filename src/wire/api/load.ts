/** The heaviest callers and the slow requests. */
import { LoadReport } from "../load/structs.ts";
import { keylessArea, integerParameter, text } from "./operation.ts";
import { datacenter } from "./parameters.ts";

const view = {
  by: text(
    "Groups the callers by a comma-separated list of `token`, `node` and `operation`. The default is all three.",
  ),
  top: integerParameter("Maximum number of callers, and of slow requests. The default is 100."),
} as const;

export const loadApi = keylessArea(
  "Load",
  "These routes need no leader. A token's description, a node's name, a key and a service show only to those who may read them.",
  {
    "/v1/operator/load": {
      GET: {
        summary:
          "Lists the heaviest callers of the last minute and the latest slow requests, across all servers. A Proconsul extension.",
        permissions: ["operator:read"],
        tenancy: "cluster",
        query: { ...datacenter, ...view },
        response: LoadReport,
        example: "curl 'http://127.0.0.1:8500/v1/operator/load?by=token'",
      },
    },
    "/v1/agent/load": {
      GET: {
        summary:
          "Lists this agent's heaviest HTTP and DNS clients of the last minute, and its latest slow requests. A Proconsul extension.",
        permissions: ["agent:read"],
        tenancy: "cluster",
        query: view,
        response: LoadReport,
        example: "curl http://127.0.0.1:8500/v1/agent/load",
      },
    },
  },
);
