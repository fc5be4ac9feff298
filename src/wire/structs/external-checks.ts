/** External checks: the agents that run them, and their assignment. A Proconsul extension. */
import type { Infer } from "../schema/codec.ts";
import { list, map } from "../schema/collections.ts";
import { str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";

/** An agent that runs external checks. Its key in the KV store has this value. */
export const ExternalMonitor = struct("ExternalMonitor", {
  Node: str,
  NodeMeta: map(str),
  AllowedNetworks: list(str),
  Problem: str,
});
export type ExternalMonitor = Infer<typeof ExternalMonitor>;

export const ExternalCheck = struct("ExternalCheck", {
  Node: str,
  CheckID: str,
  ServiceID: str,
  Status: str,
  Monitor: str,
  Reason: str,
});

export const ExternalChecks = struct("ExternalChecks", {
  Monitors: list(ExternalMonitor),
  Checks: list(ExternalCheck),
});
