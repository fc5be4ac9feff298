/** Work queues. */
import * as methods from "../queues/methods.ts";
import { AckOutcome, ClaimedItem, DeadLetter, QueueSettings, QueueStatus } from "../queues/structs.ts";
import { coordinationApply } from "../locks/methods.ts";
import { list } from "../schema/collections.ts";
import { bool, uint } from "../schema/scalars.ts";
import { area, duration, destructive, flag, integerParameter, recursive, text, texts } from "./operation.ts";
import { datacenter, pages, reads } from "./parameters.ts";
import { parsedRpc, rpc, servedBy } from "./rpc-operation.ts";

const { queueApply, queueDeadLetters, queueRefusals, queueStatus } = methods;
const session = { ...datacenter, session: text("The caller's session.") } as const;
const queueInPath = { in: "path", extent: "queue" } as const;
const deadLetters = {
  ...queueRefusals,
  keys: { in: "path", ...recursive },
  query: {
    ...datacenter,
    recurse: destructive(
      flag("Treats the key as a queue's prefix, and applies to all dead letters of that queue."),
    ),
  },
  response: uint,
  reply: "Count",
} as const;

export const queueApi = area(
  "Work queues",
  "Proconsul extensions; see [Work queues](../build/queues.md). `PUT /v1/kv/PREFIX?sequence` pushes an item. A prefix is taken literally: the queue that the CLI and the client call `jobs` is `jobs/` here, and `jobs` without the slash is another queue. A claim, a status or a list of dead letters for a prefix that ends with a letter or a digit has the header `X-Proconsul-Warning`. Claims and settings need `key:write` on the whole prefix.",
  {
    "/v1/queue/claim/{key}": {
      PUT: {
        ...servedBy(coordinationApply),
        summary:
          "Claims the oldest ready item with this prefix. Returns a list of that item, or an empty one.",
        keys: queueInPath,
        details:
          "A claim counts as an attempt. A session that already has an item of the queue gets it again, without another attempt. A write to a claimed item keeps its attempts, its stalls and its holder. To save progress only while it holds the item, a worker sends `check-session` and `set` in one transaction.",
        query: {
          ...session,
          wait: duration("Waits this long for an item, at most `10m`. The default is not to wait."),
        },
        response: list(ClaimedItem),
      },
    },
    "/v1/queue/ack/{key}": {
      PUT: {
        ...servedBy(coordinationApply),
        summary: "Deletes a claimed item. Returns `false` if the session does not have it.",
        keys: { in: "path", extentWith: { next: "item" } },
        query: {
          ...session,
          "idempotency-key": text("A repetition with this key returns `true` again."),
          next: flag(
            "Also claims the queue's oldest ready item, if the acknowledgement succeeds. Never waits.",
            AckOutcome,
          ),
          also: texts(
            "With `next`: a further item of the queue, as its 20 digits, a dot and its session. At most 31. Each succeeds or fails on its own. If the response lacks `Also`, none was handled.",
          ),
        },
        response: bool,
      },
    },
    "/v1/queue/release/{key}": {
      PUT: {
        ...servedBy(coordinationApply),
        summary:
          "Returns a claimed item to its place in the queue. Returns `false` if the session does not have it.",
        keys: { in: "path" },
        details: "After the queue's last attempt, the item becomes a dead letter instead.",
        query: {
          ...session,
          delay: duration(
            "Lets later items pass for this long, at most `8760h`. Replaces the queue's backoff.",
          ),
          reason: text("Cause of the failure. The first 512 bytes are stored with the item. Logs hide it."),
          uncounted: flag(
            "Undoes the claim: the item is ready at once, with its earlier attempts, stalls and reason. Overrides `delay` and `reason`.",
          ),
        },
        response: bool,
      },
    },
    "/v1/queue/status/{key}": {
      GET: {
        ...servedBy(queueStatus),
        summary: "Counts the items of a queue by state, and returns its settings.",
        keys: { ...queueInPath, ...recursive },
        query: {
          ...reads,
          recurse: flag("Lists all queues with this prefix that have items or settings."),
          ...pages,
        },
        response: list(QueueStatus),
      },
    },
    "/v1/queue/settings/{key}": {
      PUT: parsedRpc(queueApply, {
        ...queueRefusals,
        summary: "Sets the attempts, the stalls and the backoff of the queue with this prefix.",
        keys: queueInPath,
        details: "An omitted setting keeps its value. A change applies when an attempt next fails.",
        query: {
          ...datacenter,
          "max-attempts": integerParameter(
            "Failed attempts that make an item a dead letter. The default, `0`, is no limit.",
          ),
          "max-stalls": integerParameter(
            "Stalls that an item survives; one more makes it a dead letter. A stall is a claim that ends with its session, and uses no attempt. With the default, `0`, such a claim is a failed attempt.",
          ),
          backoff: duration(
            "Delay after the first failed attempt. It doubles with each further one. Default: `1s`.",
          ),
          "max-backoff": duration("Limit of the doubling. Default: `5m`."),
        },
        response: QueueSettings,
        reply: "Settings",
        example: "curl -X PUT 'http://127.0.0.1:8500/v1/queue/settings/images/?max-attempts=5'",
      }),
      DELETE: parsedRpc(queueApply, {
        ...queueRefusals,
        summary: "Deletes the settings of a queue. Returns `false` if it had none.",
        keys: queueInPath,
        details: "Its items, delays and dead letters stay.",
        query: datacenter,
        response: bool,
        reply: ({ Count }) => Count > 0,
      }),
    },
    "/v1/queue/dead/{key}": {
      GET: {
        ...servedBy(queueDeadLetters),
        summary: "Lists the dead letters of the queue with this prefix, in the order of their keys.",
        keys: { in: "path", extent: "items" },
        details: "A page ends after 1,000 dead letters or 4 MiB.",
        query: { ...reads, ...pages },
        response: list(DeadLetter),
      },
      DELETE: parsedRpc(queueApply, {
        ...deadLetters,
        summary: "Deletes a dead letter, and no other key. Returns the number of deleted ones.",
      }),
    },
    "/v1/status/queue-restore": {
      GET: rpc(methods.itemRestoreStatus, {
        summary:
          "Returns `true` if the agent and all servers support the transaction verb `restore`, and otherwise status 404 or 501.",
        keys: "none",
        query: datacenter,
        response: bool,
        ...methods.itemRestoreRefusals,
        tenancy: "cluster",
      }),
    },
    "/v1/queue/retry/{key}": {
      PUT: parsedRpc(queueApply, {
        ...deadLetters,
        summary:
          "Returns a dead letter to its place in the queue, with no attempts or stalls. Returns the number of retried ones.",
      }),
    },
  },
);
