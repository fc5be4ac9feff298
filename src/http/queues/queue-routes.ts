/** `/v1/queue/`. */
import { quoteGo } from "../../lib/go/quote.ts";
import { queueApi } from "../../wire/api/queues.ts";
import { queueDeadLetters, queueRefusals, queueStatus } from "../../wire/queues/methods.ts";
import { ClaimedItem, DeadLetter, QueueStatus, type QueueRequest } from "../../wire/queues/structs.ts";
import { list } from "../../wire/schema/collections.ts";
import { httpErrorOf } from "../errors/status.ts";
import { checkKeyName } from "../kv/kv-params.ts";
import { jsonResponse, valueResponse } from "../respond.ts";
import { routesOf } from "../table-routes.ts";
import {
  decodePath,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";
import {
  coordinate,
  indexHeader,
  pageResponse,
  parseDelayNs,
  parseListing,
  parseTarget,
  parseWaitMs,
  statusResponse,
} from "../locks/requests.ts";
import { acknowledge } from "./acknowledge.ts";
import { toClaimedItem } from "./claimed-item.ts";

type Handler = (request: RoutedRequest, context: HttpContext) => Promise<HttpResponse>;

const queuesJson = list(QueueStatus);
const claimsJson = list(ClaimedItem);
const lettersJson = list(DeadLetter);

function rethrowQueueRefusal(error: unknown): never {
  throw httpErrorOf(queueRefusals, error);
}

const noSlashWarning =
  "The prefix has no trailing slash. The CLI and the client add one, and so use another queue.";

/** Marks the response for a prefix such as `jobs`. One such as `job-` ends with a separator of its own. */
function warningOfSlash(handle: Handler, { mayRecurse = false } = {}): Handler {
  return async (request, context) => {
    const response = await handle(request, context);
    if ((mayRecurse && request.query.has("recurse")) || !/[\dA-Za-z]$/u.test(decodePath(request.rest))) {
      return response;
    }
    return { ...response, headers: { ...response.headers, "X-Proconsul-Warning": noSlashWarning } };
  };
}

async function claim(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const WaitMs = request.query.has("wait") ? parseWaitMs(request.query, "wait") : 0;
  const fields = { ...parseTarget(request), Op: "claim", WaitMs } as const;
  const reply = await coordinate(request, context, fields);
  const item = toClaimedItem(reply);
  if (item === null) return jsonResponse(request, "[]");
  return valueResponse(request, [claimsJson, [item]], indexHeader(reply.StatusIndex));
}

async function release(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const { query } = request;
  const failure = {
    Delay: parseDelayNs(query, "delay"),
    Reason: query.get("reason"),
    IsUncounted: query.has("uncounted"),
  };
  return statusResponse(
    request,
    await coordinate(request, context, { ...parseTarget(request), Op: "release", ...failure }),
  );
}

async function listQueues(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = parseListing(request, context, request.query.has("recurse"));
  const reply = await context.rpc.call(queueStatus, args, request.signal).catch(rethrowQueueRefusal);
  return pageResponse(request, [queuesJson, reply.Queues ?? []], reply);
}

async function listDeadLetters(request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const args = parseListing(request, context, false);
  const reply = await context.rpc.call(queueDeadLetters, args, request.signal).catch(rethrowQueueRefusal);
  return pageResponse(request, [lettersJson, reply.Letters ?? []], reply);
}

function deadLetterParser(Op: "retry" | "discard"): (request: RoutedRequest) => Partial<QueueRequest> {
  return ({ rest, query }) => ({ Op, Key: decodePath(rest), IsPrefix: query.has("recurse") });
}

function parseLimit({ query }: RoutedRequest, name: string, zero: string): number | null {
  if (!query.has(name)) return null;
  const text = query.get(name);
  if (/^\d{1,15}$/u.test(text)) return Number(text);
  throw new HttpError(400, `Invalid ${name} ${quoteGo(text)}: expected an integer, or 0 ${zero}`);
}

function parseSettings(request: RoutedRequest, context: HttpContext): Partial<QueueRequest> {
  const { rest, query } = request;
  const Key = decodePath(rest);
  checkKeyName(Key, context);
  const settings = {
    MaxAttempts: parseLimit(request, "max-attempts", "for no limit"),
    MaxStalls: parseLimit(request, "max-stalls", "to count stalls as attempts"),
    Backoff: parseDelayNs(query, "backoff"),
    MaxBackoff: parseDelayNs(query, "max-backoff"),
  };
  if (Object.values(settings).every((value) => value === null)) {
    throw new HttpError(400, "Missing ?max-attempts, ?max-stalls, ?backoff or ?max-backoff");
  }
  return { Op: "configure", Key, ...settings };
}

export const queueRoutes: readonly Route[] = routesOf(queueApi, {
  "/v1/queue/claim/{key}": { PUT: warningOfSlash(claim) },
  "/v1/queue/ack/{key}": { PUT: acknowledge },
  "/v1/queue/release/{key}": { PUT: release },
  "/v1/queue/status/{key}": { GET: warningOfSlash(listQueues, { mayRecurse: true }) },
  "/v1/queue/settings/{key}": {
    PUT: { parse: parseSettings },
    DELETE: { parse: ({ rest }) => ({ Op: "reset", Key: decodePath(rest) }) },
  },
  "/v1/queue/dead/{key}": {
    GET: warningOfSlash(listDeadLetters),
    DELETE: { parse: deadLetterParser("discard") },
  },
  "/v1/queue/retry/{key}": { PUT: { parse: deadLetterParser("retry") } },
});
