/** Ends a streaming response when its token is deleted, expires or loses the permission. */
import type { Agent } from "../../agent/agent.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { livePermissionCheck } from "../agent/agent-acl.ts";
import { tokenOf } from "../read-params.ts";
import type { RoutedRequest } from "../types.ts";

const checkIntervalMs = 1000;

/**
 * Yields chunks while the request's token has `agent:read`. The iterable from `open` must end when the signal aborts.
 */
export async function* whileAllowed(
  agent: Agent,
  request: RoutedRequest,
  open: (signal: AbortSignal) => AsyncIterable<string>,
): AsyncGenerator<string> {
  if (agent.access === undefined) return yield* open(request.signal);

  const may = await livePermissionCheck(agent, request);
  const ending = new AbortController();
  const end = (): void => ending.abort();
  const check = (): void => {
    if (may("agent:read", agent.settings.nodeName)) timer = agent.clock.after(checkIntervalMs, check);
    else end();
  };

  let timer = agent.clock.after(checkIntervalMs, check);
  request.signal.addEventListener("abort", end);
  if (request.signal.aborted) end();

  try {
    for await (const part of open(ending.signal)) {
      if (isKnownDenied(agent, request)) return;
      yield part;
    }
  } finally {
    timer[Symbol.dispose]();
    request.signal.removeEventListener("abort", end);
  }
}

/** Uses only the cache. A failed RPC would be logged, so each streamed log line would trigger another. */
function isKnownDenied({ access, settings }: Agent, request: RoutedRequest): boolean {
  if (access === undefined || access.settings.downPolicy === "async-cache") return false;
  try {
    return access.authorizerNow(tokenOf(request))?.may("agent:read", settings.nodeName) === false;
  } catch (error) {
    if (error instanceof ProconsulError) return true;
    throw error;
  }
}
