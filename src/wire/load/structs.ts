/**
 * The heaviest callers and the slow requests. Proconsul extensions.
 * See docs/internals/scheduler.md#measuring-callers.
 */
import type { Infer } from "../schema/codec.ts";
import { list } from "../schema/collections.ts";
import { bool, float64, str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";

const callerFields = {
  AccessorID: str,
  Description: str,
  Node: str,
  Address: str,
  ViaNode: str,
  ViaAddress: str,
  Operation: str,
};

export const CallerLoad = struct("CallerLoad", {
  ...callerFields,
  Requests: uint,
  Errors: uint,
  Bytes: uint,
  ThreadMs: float64,
  Watches: uint,
});
export type CallerLoad = Infer<typeof CallerLoad>;

const SlowPhases = struct("SlowPhases", {
  LeaderMs: uint,
  RoomMs: uint,
  DiskMs: uint,
  QuorumMs: uint,
  ApplyingMs: uint,
  SendingMs: uint,
  ThreadMs: uint,
  ForwardedMs: uint,
  OtherMs: uint,
});

export const SlowRequest = struct("SlowRequest", {
  TimeMs: uint,
  Agent: str,
  ...callerFields,
  Namespace: str,
  Key: str,
  Service: str,
  Failed: bool,
  DurationMs: uint,
  Phase: str,
  Phases: SlowPhases,
  TraceID: str,
});
export type SlowRequest = Infer<typeof SlowRequest>;

export const AgentLoad = struct("AgentLoad", { Name: str, Error: str, Busy: float64, SlowThresholdMs: uint });
export type AgentLoad = Infer<typeof AgentLoad>;

export const LoadReport = struct("LoadReport", {
  Agents: list(AgentLoad),
  Callers: list(CallerLoad),
  Slow: list(SlowRequest),
});
export type LoadReport = Infer<typeof LoadReport>;
