/** The quorum diagnosis and the restart interlock. */
import { QuorumDiagnosis, ReadyVerdict, StopVerdict } from "../structs/quorum.ts";
import { keylessArea, duration, flag } from "./operation.ts";

const stopQuery = {
  wait: duration("Maximum time to wait for a yes. The default is `0s`, and the limit is `10m`."),
  leave: flag("Asks about a leave, which also shrinks the quorum."),
} as const;

export const quorumApi = keylessArea(
  "Quorum",
  "These routes need no leader. See [Outages](../operate/outages.md).",
  {
    "/v1/agent/diagnose": {
      GET: {
        summary:
          "Queries every server and explains the state of the quorum. Shows every server's name, ID and address, regardless of `node` rules. Between agents, its RPC `Status.Report` needs no token, like the other status RPCs. A Proconsul extension.",
        permissions: ["agent:read"],
        tenancy: "cluster",
        response: QuorumDiagnosis,
        example: "curl http://127.0.0.1:8500/v1/agent/diagnose",
      },
    },
    "/v1/agent/ready": {
      GET: {
        summary:
          "Serves readiness probes: responds with 503 until a server votes and has caught up, or a client knows a leader. Read replicas and standbys need no vote. While no leader responds, the last verdict holds. A Proconsul extension.",
        permissions: [],
        tenancy: "cluster",
        response: ReadyVerdict,
        jsonErrors: [503],
        example: "curl http://127.0.0.1:8500/v1/agent/ready",
      },
    },
    "/v1/agent/may-stop": {
      GET: {
        summary: "Reports whether this agent can stop without costing the quorum. A Proconsul extension.",
        permissions: ["agent:read"],
        tenancy: "cluster",
        query: stopQuery,
        response: StopVerdict,
        example: "curl http://127.0.0.1:8500/v1/agent/may-stop",
      },
      PUT: {
        summary:
          "Like `GET`, but after a yes the other servers count this one as stopped, until `hold` or the server's process ends. A Proconsul extension.",
        permissions: ["agent:write"],
        tenancy: "cluster",
        query: {
          ...stopQuery,
          hold: duration("Duration of the reservation. The default is `1m`, and the limit is `10m`."),
        },
        response: StopVerdict,
      },
    },
  },
);
