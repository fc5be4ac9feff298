/** Metrics of every RPC, by method and by target datacenter. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import type { Meter } from "../../lib/metrics.ts";

export interface CallMeter extends Meter {
  readonly datacenter: string;
  readonly isLeader: () => boolean;
}

/** The request fields that become labels. */
export interface CallFields {
  readonly Datacenter?: string;
  readonly TargetDatacenter?: string;
  readonly MinQueryIndex?: number;
  readonly AllowStale?: boolean;
}

export interface EndedCall {
  readonly method: { readonly name: string; readonly kind: string };
  readonly seen: CallFields;
  /** Absent for a repeated reply, which takes no time in an endpoint. */
  readonly startMs?: number;
  readonly failure?: unknown;
}

/** Callers choose the name, and series are retained. */
const datacenterLengthMax = 128;

export function measureCall(meter: CallMeter, { method, seen, startMs, failure }: EndedCall): void {
  const { clock, metrics, datacenter } = meter;
  const given = seen.TargetDatacenter ?? seen.Datacenter;
  const isLocal = given === undefined || given === "" || given === datacenter;
  const target = isLocal ? datacenter : remoteLabel(given, failure);
  if (!isLocal && target !== "") metrics.count("rpc.cross-dc", 1, [{ name: "datacenter", value: target }]);

  if (metrics.wantsTimer?.("rpc.server.call") !== true) return;
  const labels = {
    method: method.name,
    errored: failure !== undefined,
    request_type: method.kind === "write" ? "write" : "read",
    rpc_type: "net/rpc",
    leader: meter.isLeader(),
    ...(seen.MinQueryIndex !== undefined && {
      allow_stale: seen.AllowStale === true,
      blocking: seen.MinQueryIndex > 0,
    }),
    ...(given !== undefined && { target_datacenter: target, locality: isLocal ? "local" : "forwarded" }),
  };

  metrics.timer(
    "rpc.server.call",
    startMs === undefined ? 0 : clock.monotonicMs() - startMs,
    Object.entries(labels).map(([name, value]) => ({ name, value: String(value) })),
  );
}

/** Returns "" for an unknown datacenter, so that invented names create no series. */
function remoteLabel(name: string, failure: unknown): string {
  const isUnknown = failure !== undefined && hasCode(failure, codes.noPathToDatacenter);
  return isUnknown || name.length > datacenterLengthMax ? "" : name;
}
