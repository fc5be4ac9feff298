/** Adds a server's part to the trace of a request. */
import type { Job } from "../../lib/scheduling/slicer.ts";
import { operatorLoad } from "../../wire/load/methods.ts";
import { subjectOf, waitOf, type TracedCall } from "../../wire/load/traced-calls.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import type { RpcMethod } from "../../wire/rpc/method.ts";
import { statusReport } from "../../wire/rpc/status-methods.ts";
import type { TokenCaller } from "../caller.ts";

type Run = () => Promise<unknown>;
type Call = TracedCall & { readonly method: Pick<RpcMethod<unknown, unknown>, "access"> };

/** Traces a call that no listener traces, such as a cache refresh. */
export function traceOwnCall(job: Job, operation: string, run: Run): Promise<unknown> {
  const trace = job.load.begin({ address: job.address, operation, isClient: false, traceId: "" });
  job.trace = trace;
  const reply = run();
  if (trace === undefined) return reply;
  trace.endStep();
  const fail = (): void => {
    trace.hasFailed = true;
    trace.finish();
  };
  void reply.then(() => trace.finish(), fail);
  return reply;
}

/** Names the caller to the scheduler and the trace, once its token is resolved. */
export function identify(caller: TokenCaller, call: Call): void {
  const { job, knownAccessor: accessor } = caller;
  const { trace } = job;
  const { name } = call.method;
  job.principal = accessor;
  if (trace === undefined) return;
  trace.addCall({ accessor: usesToken(caller, call) ? accessor : "", method: name, isForwarded: false });
  trace.subject = () => subjectOf(call, caller.latestAuthorizer()?.tokenNamespace);
  // These wait for unreachable servers, and would displace the requests that an operator looks for.
  if (name === operatorLoad.name || name === statusReport.name) trace.mayBeSlow = false;
  // The turns of a subscriber's changes would add up.
  if (caller.onChange !== undefined) trace.mayBeSlow = false;
}

/** The anonymous token stands in only where a permission is checked. Agents poll each other without any token. */
function usesToken({ secret }: TokenCaller, { method, request }: Call): boolean {
  if (secret !== "") return true;
  if (method.name === aclTokenRead.name) {
    return (request as { readonly TokenIDType: string }).TokenIDType === "accessor";
  }
  return method.access.open === undefined;
}

export function setForwarded({ trace }: Job, isForwarded: boolean): void {
  if (trace?.call !== undefined) trace.call.isForwarded = isForwarded;
}

/** Opens the wait first, so that the endpoint's own waits take precedence. It lasts until `endEndpoint`. */
export function traceEndpoint(caller: TokenCaller, call: TracedCall, run: Run): Promise<unknown> {
  const { trace } = caller.job;
  if (trace === undefined) return run();
  caller.endpointWait = waitOf(call);
  return trace.step(run, caller.endpointWait);
}

export function endEndpoint(caller: TokenCaller): void {
  if (caller.endpointWait !== undefined) caller.job.trace?.close(caller.endpointWait);
  caller.endpointWait = undefined;
}
