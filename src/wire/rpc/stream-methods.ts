/** Change stream RPC. A Proconsul extension. */
import { StreamChunk, StreamChunkRequest, StreamReply, StreamRequest } from "../structs/stream.ts";
import { read } from "./method.ts";

const access = {
  custom: {
    reason: "Each topic has its own permissions.",
    permissions: ["event:read", "key:read", "node:read", "service:read", "session:read"],
  },
} as const;

/** Returns rows or changes as soon as there are any, or an empty reply after `MaxQueryTime`. */
export const streamRead = read("Stream.Read", {
  request: StreamRequest,
  reply: StreamReply,
  access,
  tenancy: "namespace",
});

/** Returns one chunk of a snapshot. */
export const streamSnapshot = read("Stream.Snapshot", {
  request: StreamChunkRequest,
  reply: StreamChunk,
  access,
  tenancy: "namespace",
  isSticky: true,
});
