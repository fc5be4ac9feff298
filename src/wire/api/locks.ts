/** Lock listings and barriers. */
import { coordinationStatus, coordinationApply, coordinationLocks } from "../locks/methods.ts";
import { list } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { LockState } from "../locks/structs.ts";
import { area, duration, flag, integerParameter, recursive, text } from "./operation.ts";
import { datacenter, pages, reads } from "./parameters.ts";
import { servedBy } from "./rpc-operation.ts";

const session = { ...datacenter, session: text("The caller's session.") } as const;

export const coordinationApi = area(
  "Coordination",
  "Proconsul extensions; see [Locks](../build/locks.md) and [Counters, queues and barriers](../build/locks.md#counters-queues-and-barriers).",
  {
    "/v1/locks/{key}": {
      GET: {
        ...servedBy(coordinationLocks),
        summary: "Lists the holders and waiters of a lock, or of all locks under a prefix.",
        keys: { in: "path", ...recursive },
        details: "A key that nobody holds or awaits is not listed.",
        query: {
          ...reads,
          recurse: flag("Lists all locks with this prefix."),
          session: text("Lists only this session, for one key."),
          ...pages,
        },
        response: list(LockState),
      },
    },
    "/v1/barrier/{key}": {
      PUT: {
        ...servedBy(coordinationApply),
        summary:
          "Waits until enough sessions wait at this key. Returns `false` after a timeout, or if the session ends.",
        keys: { in: "path" },
        query: {
          ...session,
          count: integerParameter("Number of sessions that open the barrier, at most 1,024."),
          round: integerParameter(
            "The round, by default 1. The key holds the last completed one, and rounds up to that stay open.",
          ),
          wait: duration("Maximum time to wait. The default is `5m`, and the limit is `10m`."),
          queue: duration(
            "Time for which the session counts, also after a shorter `wait` has returned `false`.",
          ),
        },
        response: bool,
      },
    },
    "/v1/status/coordination": {
      GET: {
        ...servedBy(coordinationStatus),
        summary:
          "Returns `true` if the agent and all servers support these extensions, and otherwise status 404 or 501. " +
          "The header `X-Proconsul-Receipts` tells which [writes can be repeated](../build/retries.md#find-out-whether-keys-are-honoured).",
        keys: "none",
        query: datacenter,
        response: bool,
        tenancy: "cluster",
      },
    },
  },
);
