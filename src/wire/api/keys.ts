/** KV, transaction and session endpoints. */
import * as codes from "../../domain/errors/codes.ts";
import { kvsApplyBatch } from "../txn/methods.ts";
import {
  kvsHistoryLimits,
  kvsPurge,
  kvsRevert,
  kvsSetHistoryLimits,
  kvsSetHistoryRule,
} from "../rpc/history-methods.ts";
import {
  sessionApply,
  sessionGet,
  sessionList,
  sessionNode,
  sessionRenew,
  txnApply,
  kvsApply,
  kvsGet,
} from "../rpc/methods.ts";
import { list } from "../schema/collections.ts";
import { bool, int, str } from "../schema/scalars.ts";
import { CreatedId } from "../structs/common.ts";
import { DeletedKey, KeyHistoryLimits, KeyHistoryRule, KeyVersion } from "../kv/history.ts";
import { DirEntry, KeyState } from "../kv/structs.ts";
import { Session } from "../sessions/structs.ts";
import { ApiTxnOp, ConditionalTxn, KVBatchResponse } from "../txn/structs.ts";
import { TxnHttpResponse } from "./responses.ts";
import {
  coordinationWriteDetails,
  batchDetails,
  keyHistoryLimitsDetails,
  keyReadDetails,
  keyWriteDetails,
} from "./details/kv.ts";
import {
  area,
  keylessArea,
  bytesOf,
  duration,
  destructive,
  flag,
  plain,
  text,
  integerParameter,
  recursive,
  required,
  unsigned,
} from "./operation.ts";
import { consistency, datacenter, idempotency, pages, reads } from "./parameters.ts";
import { parsedRpc, rpc, servedBy } from "./rpc-operation.ts";
import { txnDetails } from "./details/txn.ts";
import { EntryWithItem } from "../queues/item-copy.ts";

const searchesPage = "see [Search](../build/kv.md#search)";
const found = list(KeyState);
const searches = {
  match: text(`Searches under this prefix for keys that contain all these words; ${searchesPage}.`, found),
  values: flag("With `match`: also searches values. With `versions`: includes the values."),
  locked: flag(`Lists the locked keys under this prefix; ${searchesPage}.`, found),
  summary: flag(`Lists the keys under this prefix without their values; ${searchesPage}.`, found),
} as const;

const ranges = {
  start: text("With `recurse` or `keys`: the first key of the range."),
  end: text("With `recurse` or `keys`: the key before which the range ends."),
  reverse: flag("With `recurse` or `keys`: lists in descending order."),
  at: text("Reads the keys as they were at this index, or at the `latest` one."),
} as const;

const historyPage = "see [Key history](../build/kv.md#history)";
const versions = list(KeyVersion);
const history = {
  versions: flag(`Lists the key's versions, newest first; ${historyPage}.`, versions),
  version: integerParameter(`Reads this version of the key, with its value; ${historyPage}.`, versions),
  deleted: flag(`Lists the deleted keys under this prefix; ${historyPage}.`, list(DeletedKey)),
  all: flag("With `deleted`: also lists the keys whose values were not kept."),
} as const;

const listings = {
  recurse: "prefix",
  keys: "prefix",
  match: "prefix",
  locked: "prefix",
  summary: "prefix",
  deleted: "prefix",
} as const;

export const kvApi = area(
  "KV store",
  "A key is any string and may contain slashes. A value can be up to 512 KiB.",
  {
    "/v1/kv/{key}": {
      GET: {
        ...servedBy(kvsGet),
        summary: "Reads a key, or lists the entries or key names under a prefix.",
        keys: { in: "path", extentWith: listings },
        details: keyReadDetails,
        query: {
          ...reads,
          raw: flag("Returns the raw value without JSON encoding.", plain("The value.")),
          recurse: flag("Returns all entries with this prefix."),
          items: flag(
            "Adds `Item`, the state of a queue item, to each sequence key. Adds `IsCounter` to each key, unless a server cannot mark counters or `dc` is another datacenter. The header `X-Proconsul-Max-Value-Size` has the agent's limit for values, in bytes. Ranges, searches and the history ignore it.",
            list(EntryWithItem),
          ),
          keys: flag("Returns only the names of the keys with this prefix.", list(str)),
          separator: text(
            "With `keys` or `summary`: truncates names at the first separator after the prefix and removes duplicates.",
          ),
          ...pages,
          ...ranges,
          ...searches,
          ...history,
        },
        response: list(DirEntry),
        mayBeAbsent: true,
        example: "curl 'http://127.0.0.1:8500/v1/kv/app/color?raw'",
      },
      PUT: {
        ...servedBy(kvsApply),
        summary: "Writes a key. Returns `false` if a check-and-set or lock operation fails.",
        keys: { in: "path", extentWith: { sequence: "queue" } },
        scheduling: "ordered",
        details: `${keyWriteDetails}\n\n${coordinationWriteDetails}`,
        query: {
          ...datacenter,
          flags: unsigned(integerParameter("An opaque integer stored with the value.")),
          cas: integerParameter(
            "Check-and-set: writes only if the key's `ModifyIndex` equals this value; 0 only creates.",
          ),
          acquire: text("Acquires the key's lock for this session."),
          release: text("Releases the lock that this session holds."),
          ttl: duration(
            "Deletes the key after this duration. With `cas`, `keep` leaves its expiry as it is; see [Key TTLs](../build/kv.md#key-ttls).",
          ),
          renew: duration(
            "Sets a new TTL on a key that already has one. The value stays, and watchers are not woken.",
          ),
          queue: duration(
            "With `acquire`: waits this long, in order of arrival; see [Fair locks](../build/locks.md#fair-locks).",
          ),
          wait: duration(
            "With `queue`: returns `false` after this time, but the session stays in the queue.",
          ),
          shared: flag("With `queue`: acquires a read lock."),
          limit: integerParameter("With `queue`: acquires one of this many slots of a semaphore."),
          add: integerParameter("Adds this integer to the key's value, and returns the sum.", int),
          "idempotency-key": text(
            "Applies a repeated request once; see [Retries](../build/retries.md). `acquire`, `release` and `renew` ignore it, since a replayed response would report a lock or a TTL that has ended.",
          ),
          "idempotency-age": idempotency["idempotency-age"],
          delay: duration("With `sequence`: no worker gets the item for this long, at most `8760h`."),
          sequence: flag(
            "Creates a key with this prefix that sorts after all earlier ones, and returns its name.",
            str,
          ),
        },
        body: bytesOf("The value."),
        response: bool,
        example: "curl -X PUT -d blue 'http://127.0.0.1:8500/v1/kv/app/color'",
      },
      DELETE: {
        ...servedBy(kvsApply),
        summary: "Deletes a key, or all keys with a prefix.",
        keys: { in: "path", ...recursive },
        scheduling: "ordered",
        query: {
          ...datacenter,
          recurse: destructive(flag("Deletes all keys with this prefix.")),
          cas: integerParameter("Check-and-set: deletes only if the key's `ModifyIndex` equals this value."),
          ...idempotency,
        },
        response: bool,
      },
    },
  },
);

export const noHistoryText = "Key history requires Proconsul servers: the server that was queried is not one";

export const kvHistoryApi = area(
  "Key history",
  `Servers list the changes of keys, and keep earlier values where a rule asks for them. A Proconsul extension; ${historyPage}.`,
  {
    "/v1/kv-history/revert": {
      PUT: parsedRpc(kvsRevert, {
        summary:
          "Restores a version of a key, or deletes the key if that version is a deletion. Returns `false` if the check-and-set fails.",
        keys: { in: "?key" },
        query: {
          ...datacenter,
          key: required(text("The key.")),
          version: required(integerParameter("The version to restore.")),
          cas: integerParameter(
            "Check-and-set: writes only if the key's `ModifyIndex` equals this value; 0 if it is deleted.",
          ),
        },
        response: bool,
        errors: [codes.unknownVersion, codes.itemRestoreUnsupported, codes.stalledItemUnsupported],
        unsupported: noHistoryText,
      }),
    },
    "/v1/kv-history/purge": {
      PUT: parsedRpc(kvsPurge, {
        summary: "Removes the history of a key or a prefix. Current values stay.",
        keys: { in: "?key", ...recursive },
        query: {
          ...datacenter,
          key: text("The key."),
          recurse: destructive(
            flag("Purges all keys that start with `key`, which may then be empty. Needs `key:write` on all."),
          ),
        },
        response: bool,
        unsupported: noHistoryText,
      }),
    },
    "/v1/kv-history/limits": {
      GET: rpc(kvsHistoryLimits, {
        summary: "Reads the limits of the key history.",
        keys: "none",
        query: reads,
        response: KeyHistoryLimits,
        reply: "Limits",
        unsupported: noHistoryText,
        isDirect: true,
      }),
      PUT: parsedRpc(kvsSetHistoryLimits, {
        summary: "Replaces the limits of the key history. Omitted fields get their defaults.",
        keys: { in: "all", unblocked: "serves no values" },
        details: keyHistoryLimitsDetails,
        query: datacenter,
        body: KeyHistoryLimits,
        response: bool,
        reply: () => true,
        errors: [codes.invalidLimits],
        unsupported: noHistoryText,
      }),
    },
    "/v1/kv-history/rule": {
      PUT: parsedRpc(kvsSetHistoryRule, {
        summary:
          "Adds or replaces the rule of one prefix, and leaves the others. A rule with `ListsChanges` also erases the earlier values that it covers.",
        keys: { in: "body", unblocked: "serves no values" },
        query: datacenter,
        body: KeyHistoryRule,
        response: bool,
        reply: () => true,
        errors: [codes.invalidLimits],
        unsupported: "This requires all servers to run a current Proconsul",
      }),
    },
  },
);

export const txnApi = area(
  "Transactions",
  "A transaction applies up to 128 operations (`limits.txn_max_ops`) atomically.",
  {
    "/v1/txn": {
      PUT: {
        ...servedBy(txnApply),
        summary:
          "Runs a transaction on keys, nodes, services and checks. Status 409 means that it was rolled back.",
        keys: { in: "body", unblocked: "as in Consul" },
        scheduling: "ordered",
        details: txnDetails,
        query: {
          ...datacenter,
          ...consistency,
          ...idempotency,
        },
        body: {
          name: "TxnBody",
          structs: [list(ApiTxnOp), ConditionalTxn],
          isList: false,
          description: "A list of operations, or conditions with two branches.",
        },
        response: TxnHttpResponse,
        jsonErrors: [409],
        example: `curl -X PUT 'http://127.0.0.1:8500/v1/txn' \\
  -d '[{"KV": {"Verb": "set", "Key": "a", "Value": "MQ=="}}, {"KV": {"Verb": "get", "Key": "a"}}]'`,
      },
    },
  },
);

export const kvBatchApi = area(
  "Batches",
  "A batch applies up to 25,000 KV operations with 56 MiB of keys and values atomically. A Proconsul extension.",
  {
    "/v1/kv-batch": {
      PUT: {
        ...servedBy(kvsApplyBatch),
        summary: "Writes and deletes many keys at one index. Status 409 means that nothing was written.",
        keys: { in: "body" },
        scheduling: "ordered",
        details: batchDetails,
        query: datacenter,
        body: bytesOf("One KV operation per line, in JSON."),
        response: KVBatchResponse,
        jsonErrors: [409],
        example: `printf '%s\\n' '{"Verb": "set", "Key": "a", "Value": "MQ=="}' '{"Verb": "delete", "Key": "b"}' |
  curl -X PUT --data-binary @- 'http://127.0.0.1:8500/v1/kv-batch'`,
      },
    },
  },
);

export const sessionApi = keylessArea(
  "Sessions",
  "A session holds locks on keys. It ends when its TTL expires, its node is removed or a check fails.",
  {
    "/v1/session/create": {
      PUT: parsedRpc(sessionApply, {
        summary: "Creates a session.",
        scheduling: "creation",
        query: datacenter,
        body: Session,
        response: CreatedId,
        example: `curl -X PUT -d '{"Name": "my-lock", "TTL": "15s"}' 'http://127.0.0.1:8500/v1/session/create'`,
        reply: (ID) => ({ ID }),
      }),
    },
    "/v1/session/destroy/{id}": {
      PUT: rpc(sessionApply, {
        summary: "Destroys a session.",
        query: datacenter,
        response: bool,
        request: { Op: () => "destroy", Session: ({ id = "" }) => Session.make({ ID: id }) },
        missing: "Missing session",
        reply: () => true,
      }),
    },
    "/v1/session/renew/{id}": {
      PUT: parsedRpc(sessionRenew, {
        summary: "Renews a session's TTL.",
        query: datacenter,
        response: list(Session),
        reply: "Sessions",
        absent: ({ SessionID }) => `Session id '${SessionID}' not found`,
      }),
    },
    "/v1/session/info/{id}": {
      GET: rpc(sessionGet, {
        summary: "Reads a session.",
        query: reads,
        response: list(Session),
        request: { SessionID: "{id}", Session: "{id}" },
        missing: "Missing session",
        reply: "Sessions",
      }),
    },
    "/v1/session/node/{node}": {
      GET: rpc(sessionNode, {
        summary: "Lists the sessions of a node.",
        query: reads,
        response: list(Session),
        request: { Node: "{node}" },
        missing: "Missing node name",
        reply: "Sessions",
      }),
    },
    "/v1/session/list": {
      GET: rpc(sessionList, {
        summary: "Lists all sessions.",
        query: reads,
        response: list(Session),
        reply: "Sessions",
      }),
    },
  },
);
