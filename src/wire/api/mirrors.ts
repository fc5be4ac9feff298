/** Mirrors. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import {
  mirrorDelete,
  mirrorFeeds,
  mirrorList,
  mirrorPause,
  mirrorResume,
  mirrorWrite,
} from "../mirrors/methods.ts";
import { Mirror, MirrorDefinition, MirrorFeed } from "../mirrors/structs.ts";
import { list } from "../schema/collections.ts";
import { area, integerParameter, nothing, text } from "./operation.ts";
import { consistency, datacenter } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

/** No stale or blocking reads: only the leader knows the status, which changes with time. */
const reads = { ...datacenter, consistent: consistency.consistent } as const;
const missing = "Missing mirror name";
/** Only the servers know the target of an existing mirror. */
const storedTarget = { in: "all" } as const;
const writing = {
  permissions: ["operator:write", "key:write"],
  errors: [codes.invalidMirror, codes.mirrorNotFound, codes.mirrorConflict],
} as const;

export const mirrorApi = area(
  "Mirrors",
  "Proconsul extensions; see [Mirrors](../operate/mirrors.md). The leader copies a KV prefix of another cluster, and refuses local writes to the copy with status 409. A change of a mirror needs `key:write` on its whole target.",
  {
    "/v1/mirrors": {
      GET: rpc(mirrorList, {
        summary: "Lists the mirrors and their status, sorted by name.",
        keys: { in: "results", unblocked: "serves no values" },
        query: reads,
        response: list(Mirror),
        request: { MinQueryIndex: () => 0 },
        reply: "Mirrors",
      }),
    },
    "/v1/mirrors/feeds": {
      GET: parsedRpc(mirrorFeeds, {
        summary:
          "Lists the clusters whose keys appear below a prefix. Mirrors read it to refuse loops, and to notice restores and halted mirrors.",
        keys: { in: "?folder", unblocked: "serves no values" },
        query: { ...reads, folder: text("The prefix. Default: all keys.") },
        response: list(MirrorFeed),
        reply: "Feeds",
      }),
    },
    "/v1/mirror/{name}": {
      GET: rpc(mirrorList, {
        summary: "Reads a mirror and its status.",
        keys: { in: "results" },
        query: reads,
        response: Mirror,
        request: { Name: "{name}", MinQueryIndex: () => 0 },
        missing,
        reply: ({ Mirrors }) => Mirrors?.[0] ?? null,
        absent: ({ Name }) => `${codes.mirrorNotFound.text}: ${JSON.stringify(Name)}`,
      }),
      PUT: parsedRpc(mirrorWrite, {
        ...writing,
        summary: "Creates or replaces a mirror. The source need not be reachable.",
        keys: { in: "body" },
        details: `* An absent \`Token\` or \`PrivateKey\` keeps the stored one. Send them again if you change the address or the source namespace, or copy more of the source's keys.
* Status 409 means that \`cas\` does not match, that the target overlaps another mirror's, or that it feeds the source.
* The mirror then compares all keys again. A paused one stays paused.`,
        query: {
          ...datacenter,
          cas: integerParameter("Writes only if the mirror has this `ModifyIndex`. `0` only creates."),
        },
        body: MirrorDefinition,
        response: Mirror,
        example: `curl -X PUT http://127.0.0.1:8500/v1/mirror/config \\
  -d '{"From": ["http://127.0.0.1:18500"], "Prefix": "app/"}'`,
      }),
      DELETE: rpc(mirrorDelete, {
        ...writing,
        summary: "Deletes a mirror. Its keys stay, and become writable.",
        keys: storedTarget,
        query: datacenter,
        response: nothing,
        request: { Name: "{name}" },
        missing,
      }),
    },
    "/v1/mirror/{name}/pause": {
      PUT: rpc(mirrorPause, {
        ...writing,
        summary: "Stops copying, and allows local writes.",
        keys: storedTarget,
        query: datacenter,
        response: Mirror,
        request: { Name: "{name}" },
        missing,
      }),
    },
    "/v1/mirror/{name}/resume": {
      PUT: rpc(mirrorResume, {
        ...writing,
        summary: "Resumes a paused or stopped mirror, which replaces the local changes.",
        keys: storedTarget,
        details: `A mirror stops before a deletion that leaves no key, exceeds \`MaxDeletePercent\`, follows from lost
permissions, or is part of its first copy. It continues by itself once the source has all those keys again.
Without \`confirm\`, it stops again if one of these reasons still applies.`,
        query: { ...datacenter, confirm: text("Allows the deletion with this `ID`, and no other.") },
        response: Mirror,
        request: { Name: "{name}", Confirm: "?confirm" },
        missing,
      }),
    },
  },
);
