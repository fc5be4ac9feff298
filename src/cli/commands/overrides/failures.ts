/** Explains failed requests about drains and weights. */
import { StatusError } from "../../../client/http/errors.ts";
import { lastPassingInstance, noOverrideTarget, unknownPath } from "../../../domain/errors/codes.ts";
import { hasCode, isUnknownMethod, originalText } from "../../../domain/errors/match.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { printable } from "../health/check-output.ts";

/** Tests whether the agent lacks the routes, or a server the methods. Without its UI, Consul's 404 has no body. */
export function isUnsupported(error: unknown): boolean {
  if (!(error instanceof StatusError)) return false;
  const { status, body } = error;
  return status === 404 ? body === "" || hasCode(body, unknownPath) : status === 501 || isUnknownMethod(body);
}

export function isNoMatch(error: unknown): boolean {
  return error instanceof StatusError && hasCode(error.body, noOverrideTarget);
}

export function failureText(error: ProconsulError): string {
  if (!(error instanceof StatusError)) return error.message;
  if (isUnsupported(error)) {
    const cause = error.status === 404 ? "this agent runs" : "a server runs";
    return `${cause} Consul.
Drains and weight overrides require Proconsul on the agent and all servers.
To take an instance out of traffic, you can also run "maint -enable -service=ID" against its own agent.`;
  }
  const text = printable(originalText(error.body)) || error.message;
  return hasCode(error.body, lastPassingInstance)
    ? `${text}\nNothing was drained. Add -force if this is intended.`
    : text;
}

/** Awaits a read that only adds advice, and so must not fail the command. */
export async function orNoAdvice<Value>(
  reading: Promise<Value>,
  timeout?: AbortSignal,
): Promise<Value | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (!(error instanceof ProconsulError) && timeout?.aborted !== true) throw error;
    return undefined;
  }
}
