/**
 * `GET /v1/stream`: changes of several topics on one connection, as server-sent events. A Proconsul extension.
 *
 *     ── snapshot-begin ── put … put ── snapshot-end ── put, delete … ── heartbeat ── …
 *
 * Every event that a client can resume from has an ID. Only the last event of a commit has one, so a client never
 * resumes mid-commit. Chunks are produced on demand, so a slow subscriber buffers only one. Once it falls behind the
 * change log, its stream ends with an error.
 */
import { withStatus } from "../errors/status.ts";
import * as codes from "../../domain/errors/codes.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";
import type { Authorizer } from "../../acl/authorizer.ts";
import type { Agent } from "../../agent/agent.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { secondNs } from "../../lib/duration.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { streamApi } from "../../wire/api/agent.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import { StreamRequest, type StreamReply } from "../../wire/structs/stream.ts";
import { requestAuthorizer } from "../agent/agent-acl.ts";
import { consistencyOf, datacenterOf, tokenOf } from "../read-params.ts";
import { metaHeaders } from "../respond.ts";
import { sseHeaders } from "./sse.ts";
import { parsePosition, type StreamPosition } from "./stream-position.ts";
import { readStream, type SourceReply } from "./stream-source.ts";
import { renderError, StreamSubscriber } from "./stream-subscriber.ts";
import { translateEvents } from "./stream-translation.ts";
import { routesOf } from "../table-routes.ts";
import { usesWan } from "../../wire/summaries/addresses.ts";
import {
  blockedText,
  HttpError,
  type HttpContext,
  type HttpResponse,
  type Route,
  type RoutedRequest,
} from "../types.ts";
import { pathsOfTopic } from "./topic-routes.ts";

/** Longer than the heartbeat timeout of Raft, for a server that goes on naming a lost leader. */
const defaultMaxStaleNs = 15 * secondNs;

export function createStreamRoutes(agent: Agent): readonly Route[] {
  return routesOf(streamApi, {
    "/v1/stream": { GET: (request, context) => stream(agent, request, context) },
  });
}

async function stream(agent: Agent, request: RoutedRequest, context: HttpContext): Promise<HttpResponse> {
  const all = request.query.all("topic").filter((topic) => topic !== "");
  if (all.length === 0) throw new HttpError(codes.missingTopic.status, codes.missingTopic.text);
  if (all.some((topic) => pathsOfTopic(topic).some((path) => context.isBlocked?.(path) === true))) {
    throw new HttpError(403, blockedText);
  }

  const names = all.filter(isEvents).map((topic) => topic.slice("events:".length));
  const topics = all.filter((topic) => !isEvents(topic)).map(utf8ByteString);
  const changesOnly = request.query.has("changes");
  const base = StreamRequest.make({ ...modeOf(request, context), Topics: topics, ChangesOnly: changesOnly });

  const source = { context, clock: agent.clock, signal: request.signal };
  const isWan = usesWan(context, base.Datacenter);
  const read = (options: Partial<StreamRequest>): Promise<SourceReply> => {
    const reading = readStream(source, { ...base, ...options });
    // Another datacenter's snapshot has no further chunks.
    return isWan ? reading.then((reply) => context.slicer.run(translateEvents(reply))) : reading;
  };

  const authorizer = async (): Promise<Authorizer> => requestAuthorizer(agent, request);
  const subscriber = new StreamSubscriber({
    renderings: context.renderings,
    slicer: context.slicer,
    clock: agent.clock,
    read: topics.length === 0 ? undefined : read,
    events: names.length === 0 ? undefined : { log: agent.events, names: new Set(names), authorizer },
    start: startOf(request),
    changesOnly,
    signal: request.signal,
  });

  let first: StreamReply | undefined;
  try {
    first = await subscriber.begin();
  } catch (error) {
    const refused = refusal(error);
    const isTransient = refused instanceof ProconsulError && !(refused instanceof PermissionDeniedError);
    if (!isTransient || !isEventSource(request)) throw refused;
    // A browser retries after an error event, but never after a status other than 200.
    return { status: 200, headers: sseHeaders, body: renderError(refused) };
  }

  const meta = first === undefined ? {} : metaHeaders(first);
  return { status: 200, headers: { ...sseHeaders, ...meta }, body: subscriber.parts() };
}

/** By default any server responds while it has contact with a leader, which spares the leader. */
function modeOf(request: RoutedRequest, context: HttpContext): Partial<StreamRequest> {
  const { AllowStale: isStale, MaxStaleDuration, RequireConsistent } = consistencyOf(request, context);
  return {
    Datacenter: datacenterOf(request, context),
    Token: tokenOf(request),
    RequireConsistent,
    AllowStale: isStale || !(RequireConsistent || request.query.has("leader")),
    NeedsLeader: !isStale,
    MaxStaleDuration: isStale ? MaxStaleDuration : defaultMaxStaleNs,
  };
}

function isEventSource(request: RoutedRequest): boolean {
  const accepted = request.header("accept") ?? "";
  return accepted.includes("text/event-stream") || request.header("last-event-id") !== undefined;
}

function isEvents(topic: string): boolean {
  return topic === "events" || topic.startsWith("events:");
}

/** Parses the start position from the Last-Event-ID header, which browsers send, or from `?index`. */
function startOf(request: RoutedRequest): StreamPosition | undefined {
  const text = request.header("last-event-id") ?? request.query.get("index");
  if (text === "") return undefined;
  const position = parsePosition(text);
  if (position === undefined) throw new HttpError(400, "Invalid index");
  return position;
}

function refusal(error: unknown): unknown {
  if (!(error instanceof RpcError)) return error;
  if (isUnknownMethod(error)) {
    return new HttpError(501, "Streaming requires Proconsul servers: the server that was queried is not one");
  }
  return withStatus(error, [codes.missingTopic, codes.unknownTopic, codes.tooManyTopics]);
}
