/** Traces the requests of an RPC stream. */
import type { RequestTrace } from "../../lib/load/request-trace.ts";
import { validTraceId } from "../../lib/load/traceparent.ts";
import type { Job } from "../../lib/scheduling/slicer.ts";
import type { Dependency } from "../../wire/rpc/dependency.ts";
import type { RequestHeader } from "../../wire/rpc/framing.ts";

export function beginTrace(
  { load, address }: Job,
  operation: string,
  header: RequestHeader,
): RequestTrace | undefined {
  return load.begin({ address, operation, isClient: false, traceId: validTraceId(header.Trace) });
}

/** A request that was refused before its token was read, as by a rate limit, counts under its address. */
export function markFailed(trace: RequestTrace | undefined): void {
  if (trace === undefined) return;
  trace.hasFailed = true;
  if (trace.call === undefined) {
    trace.addCall({ accessor: "", method: trace.source.operation, isForwarded: false });
  }
}

/** Counts each confirmation of a ticket as a request of the caller that got it. */
export function countConfirmations(
  dependency: Dependency | undefined,
  trace: RequestTrace | undefined,
): Dependency | undefined {
  if (dependency === undefined || trace === undefined) return dependency;
  return {
    confirm: () => {
      const confirmation = dependency.confirm();
      if (typeof confirmation === "number") trace.addRepeats(1, 0);
      return confirmation;
    },
    [Symbol.dispose]: () => dependency[Symbol.dispose](),
  };
}
