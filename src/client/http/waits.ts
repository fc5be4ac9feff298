/** Recognizes the requests that wait at the agent, and divides each into shorter ones with the same outcome. */
import type { HttpReply, HttpRequest, RequestRoute } from "./transport.ts";
import { coordinationWaitMsMax } from "../../domain/kv-limits.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";
import { classify, parameterOf, type ClassifiedRequest } from "./request-traits.ts";
import { withParameter } from "./url.ts";

export interface Wait {
  readonly totalMs: number;
  /** Returns the target of a request that waits for `waitMs`, of the `leftMs` that remain. */
  target(waitMs: number, leftMs: number): string;
  /** Reports whether a response is the one that follows a timeout. */
  isPending(reply: HttpReply, bytes: Uint8Array): boolean;
}

/** The agent's default wait of a blocking query and at a barrier. */
export const agentWaitMs = 300_000;
/** Time for which a session stays at a lock or barrier between two requests. */
const betweenRequestsMs = 10_000;

/** Returns `undefined` if the agent responds at once, as it does to an invalid duration. */
export function parseWait(request: ClassifiedRequest): Wait | undefined {
  const wait = request.method === "GET" ? parseRead(request) : parseWrite(request);
  return wait !== undefined && wait.totalMs > 0 ? wait : undefined;
}

/** Shortens the wait of a request that is sent again, so that it ends when the first would have. */
export function withRemainingWait<Request extends HttpRequest>(request: Request, waitedMs: number): Request {
  const { route } = request;
  const wait = route && parseWait(classify(request));
  if (route === undefined || wait === undefined) return request;

  let { target } = request;
  const query = { ...route.query };
  for (const [name, givenMs] of [
    ["wait", wait.totalMs],
    ["queue", durationMs(route, "queue")],
  ] as const) {
    if (givenMs === undefined) continue;
    const leftMs = Math.max(1, Math.floor(givenMs - waitedMs));
    target = withDuration(target, name, leftMs);
    query[name] = `${leftMs}ms`;
  }
  return { ...request, target, route: { ...route, query } };
}

function parseRead({ target, route }: ClassifiedRequest): Wait | undefined {
  const hash = parameterOf(route, "hash");
  const position = hash ?? parameterOf(route, "index") ?? "";
  if (position === "" || position === "0") return undefined;
  const header = hash === undefined ? "x-consul-index" : "x-consul-contenthash";
  const givenMs = durationMs(route, "wait") ?? 0;
  return {
    totalMs: givenMs === 0 ? agentWaitMs : givenMs,
    target: (waitMs) => withDuration(target, "wait", Math.max(1, waitMs)),
    isPending: (reply) => [200, 404].includes(reply.status) && reply.header(header) === position,
  };
}

function parseWrite({ target, route, traits: { waitsFor } }: ClassifiedRequest): Wait | undefined {
  if (waitsFor === undefined) return undefined;
  const [givenMs, queueMs] = [durationMs(route, "wait"), durationMs(route, "queue")];
  if ((queueMs ?? givenMs ?? 0) > coordinationWaitMsMax) return undefined;
  if (waitsFor === "item") {
    return {
      totalMs: givenMs ?? 0,
      target: (waitMs) => withDuration(target, "wait", waitMs),
      isPending: hasBody("[]"),
    };
  }
  const stayMs = queueMs ?? givenMs ?? agentWaitMs;
  const totalMs = Math.min(stayMs, givenMs ?? stayMs);
  return {
    totalMs,
    target: (waitMs, leftMs) => {
      const remainingMs = stayMs - totalMs + Math.min(leftMs, waitMs + betweenRequestsMs);
      return withDuration(withDuration(target, "queue", remainingMs), "wait", waitMs);
    },
    isPending: hasBody("false"),
  };
}

function hasBody(text: string): Wait["isPending"] {
  return ({ status }, bytes) => status === 200 && new TextDecoder().decode(bytes).trim() === text;
}

/** Returns `NaN` for an invalid duration. */
function durationMs(route: RequestRoute, name: string): number | undefined {
  const text = parameterOf(route, name);
  return text === undefined ? undefined : Math.ceil((parseDuration(text) ?? Number.NaN) / millisecondNs);
}

function withDuration(target: string, name: "wait" | "queue", ms: number): string {
  return withParameter(target, name, `${ms}ms`);
}
