/** Change stream RPC. A Proconsul extension. */
import { StreamReply, StreamRequest } from "../structs/stream.ts";
import { read } from "./method.ts";

/** Returns rows or changes as soon as there are any, or an empty reply after `MaxQueryTime`. */
export const streamRead = read("Stream.Read", {
  request: StreamRequest,
  reply: StreamReply,
  access: {
    custom: {
      reason: "Each topic has its own permissions.",
      permissions: ["event:read", "key:read", "node:read", "service:read", "session:read"],
    },
  },
  tenancy: "namespace",
});
