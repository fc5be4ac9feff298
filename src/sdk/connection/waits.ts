/** Recognizes the requests that wait at the agent, and divides each into shorter ones with the same outcome. */
import type { RoutePrefix } from "../../client/http/route.ts";
import type { HttpReply, HttpRequest } from "../../client/http/transport.ts";
import { coordinationWaitMsMax } from "../../domain/kv-limits.ts";
import { millisecondNs, parseDuration } from "../../lib/duration.ts";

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
export function parseWait({ method, target }: HttpRequest): Wait | undefined {
  const at = target.indexOf("?");
  if (at < 0) return undefined;
  const query = new URLSearchParams(target.slice(at));
  const wait = method === "GET" ? parseRead(target, query) : parseWrite(target, query);
  return wait !== undefined && wait.totalMs > 0 ? wait : undefined;
}

function parseRead(target: string, query: URLSearchParams): Wait | undefined {
  const position = query.get("hash") ?? query.get("index") ?? "";
  if (position === "" || position === "0") return undefined;
  const header = query.has("hash") ? "x-consul-contenthash" : "x-consul-index";
  const givenMs = durationMs(query, "wait") ?? 0;
  return {
    totalMs: givenMs === 0 ? agentWaitMs : givenMs,
    target: (waitMs) => withDuration(target, "wait", Math.max(1, waitMs)),
    isPending: (reply) => [200, 404].includes(reply.status) && reply.header(header) === position,
  };
}

function parseWrite(target: string, query: URLSearchParams): Wait | undefined {
  const [givenMs, queueMs] = [durationMs(query, "wait"), durationMs(query, "queue")];
  if ((queueMs ?? givenMs ?? 0) > coordinationWaitMsMax) return undefined;
  if (target.startsWith("/v1/queue/claim/" satisfies RoutePrefix))
    return {
      totalMs: givenMs ?? 0,
      target: (waitMs) => withDuration(target, "wait", waitMs),
      isPending: hasBody("[]"),
    };
  if (!/^\/v1\/(?:kv|barrier)\//u.test(target)) return undefined;
  const stayMs =
    queueMs ?? (target.startsWith("/v1/kv/" satisfies RoutePrefix) ? 0 : (givenMs ?? agentWaitMs));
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
function durationMs(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  return text === null ? undefined : Math.ceil((parseDuration(text) ?? Number.NaN) / millisecondNs);
}

function withDuration(target: string, name: string, ms: number): string {
  const [path, query = ""] = target.split("?");
  const others = query.split("&").filter((pair) => !pair.startsWith(`${name}=`));
  return `${path}?${[...others, `${name}=${ms}ms`].join("&")}`;
}
