/** Adapts the ACL recorder to its RPC request and response. */
import { displayText, type ByteString } from "../lib/bytes/byte-string.ts";
import { RpcError } from "../wire/rpc/method.ts";
import type { AclRecordRequest, AclAgentRecording } from "../wire/structs/acl-recording.ts";
import type { AclRecorder } from "./recorder.ts";

type Order = Pick<AclRecordRequest, "AccessorID" | "Order" | "DurationMs">;

/** Executes a start, read or stop command. Returns this node's recording, if any. Throws `RpcError`. */
export function runRecorderCommand(
  recorder: AclRecorder,
  { AccessorID, Order: order, DurationMs }: Order,
  node: string,
): readonly AclAgentRecording[] {
  if (order === "start") recorder.start(AccessorID, DurationMs);
  else if (order !== "read" && order !== "stop") throw new RpcError(`Unknown order: ${order}`);
  const recording = recorder.of(AccessorID);
  if (order === "stop") recorder.stop(AccessorID);
  if (recording === undefined) return [];
  const Notes = recording.permissions.map(({ permission, name, names, isAllowed, isProbe, namespace }) => ({
    ...(namespace !== undefined && { Namespace: namespace }),
    Right: permission,
    Name: permission.startsWith("key:") ? displayText(name as ByteString) : name,
    Names: names,
    Allowed: isAllowed,
    IsProbe: isProbe,
  }));
  return [{ Node: node, Running: recording.isRunning, Notes, Dropped: recording.dropped }];
}
