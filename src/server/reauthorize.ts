/**
 * Restarts a blocking query whose permissions change while it waits.
 *
 * The whole endpoint runs again, so each of its permission checks applies, wherever the endpoint makes it.
 */
import type { Authorizer } from "../acl/authorizer.ts";
import { isSameValue } from "../lib/collections/same-value.ts";
import { queryWaitMs } from "../domain/wait-spent.ts";
import { millisecondNs } from "../lib/duration.ts";
import { ProconsulError } from "../lib/errors.ts";
import type { ReadOptions } from "./blocking.ts";
import type { Caller, Endpoint, ServerContext } from "./context.ts";

/** Interrupts a waiting read. It never leaves `handleAuthorized`. */
export class PermissionsChangedError extends Error {
  readonly before: Authorizer;

  constructor(before: Authorizer) {
    super("the token's permissions have changed");
    this.before = before;
  }
}

export interface EndpointCall {
  readonly endpoint: Endpoint<unknown, unknown>;
  readonly request: unknown;
  readonly caller: Caller;
}

/** Runs an endpoint. A change of permissions ends a blocking query if it changes the reply. */
export function handleAuthorized(server: ServerContext, call: EndpointCall): Promise<unknown> {
  const { endpoint, request, caller } = call;
  const { MinQueryIndex = 0 } = request as Partial<ReadOptions>;
  if (server.access === undefined || MinQueryIndex === 0) return endpoint.handle(server, request, caller);
  return handleBlocking(server, call);
}

async function handleBlocking(server: ServerContext, call: EndpointCall): Promise<unknown> {
  const { clock, settings } = server;
  const { endpoint, caller } = call;
  let request = call.request as ReadOptions;
  const deadlineMs = clock.monotonicMs() + queryWaitMs(request, settings);

  for (;;) {
    try {
      return await endpoint.handle(server, request, caller);
    } catch (error) {
      if (!(error instanceof PermissionsChangedError)) throw error;

      const immediate = { ...request, MinQueryIndex: 0 };
      const former = {
        authorizer: error.before.in(caller.scope.namespace),
        secret: caller.secret ?? "",
        signal: caller.signal,
        job: caller.job,
        scope: caller.scope,
      };
      const before = await endpoint.handle(server, immediate, former).catch(ignoreRefusal);
      const now = await endpoint.handle(server, immediate, caller);
      if (!isSameValue(contentOf(now), contentOf(before))) return now;
    }

    const leftMs = Math.max(1, Math.floor(deadlineMs - clock.monotonicMs()));
    request = { ...request, MaxQueryTime: leftMs * millisecondNs };
  }
}

function ignoreRefusal(error: unknown): undefined {
  if (!(error instanceof ProconsulError)) throw error;
}

function contentOf(reply: unknown): object {
  return { ...(reply as object), LastContact: 0 };
}
