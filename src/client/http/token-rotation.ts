import type { BaseClock } from "../../lib/clock.ts";
import { readAll } from "./http-client.ts";
import type { HttpReply, HttpRequest } from "./transport.ts";
import { withRemainingWait } from "./waits.ts";

export const tokenHeader = "X-Consul-Token";

export interface RotationDeps<Request> {
  readonly clock: Pick<BaseClock, "monotonicMs">;
  send(request: Request): Promise<HttpReply>;
  /** Reads the token file again; "" if it has no token. */
  reloadToken(): string | Promise<string>;
}

/**
 * Repeats a denied request once if the token has been replaced since it was sent. A denial has no effect. A blocking
 * request waits only for the rest of its time, since the caller's timeout keeps running.
 */
export async function sendWithRotation<Request extends HttpRequest>(
  request: Request,
  deps: RotationDeps<Request>,
): Promise<HttpReply> {
  const startMs = deps.clock.monotonicMs();
  const reply = await deps.send(request);
  if (reply.status !== 403) return reply;

  const token = await deps.reloadToken();
  const isStream = request.body !== undefined && !(request.body instanceof Uint8Array);
  if (token === "" || token === request.headers[tokenHeader] || isStream) return reply;

  await readAll(reply.body);
  return deps.send(withRemainingWait(withToken(request, token), deps.clock.monotonicMs() - startMs));
}

export function withToken<Request extends HttpRequest>(request: Request, token: string): Request {
  return { ...request, headers: { ...request.headers, [tokenHeader]: token } };
}
