/**
 * State machine of a peering stream.
 *
 *     open ──deleted locally: send Terminated──▶ draining ──peer closed──▶ over
 *      │  ╲──deleted by the peer───────────────▶ draining
 *      ╰──error, heartbeat timeout, leader change──▶ over
 *
 * An open stream is symmetric: each side subscribes to resource types, receives all resources and then their changes,
 * and ACKs or NACKs each. A draining side ignores messages but reads until the peer closes. Closing immediately could
 * drop the Terminated message, and the peer would redial forever.
 *
 * The inputs are messages and time; the outputs are effects to execute in order. Source: Consul's HandleStream.
 */
import { must } from "../../lib/assert.ts";
import { grpcStatus } from "../../wire/grpc/framing.ts";
import { GrpcError } from "../../wire/grpc/grpc-error.ts";
import {
  ExportedServiceList,
  ReplicationMessage,
  resourceUrl,
  upsertOperation,
} from "../../wire/peering/stream.ts";
import { structMessage } from "../../wire/protobuf/struct-message.ts";
import type { PeerResource } from "./deps.ts";
import type { StreamEvent } from "./tracker.ts";

export const heartbeatMs = 15_000;
export const heartbeatTimeoutMs = 120_000;
/** Time to wait for the peer to close the stream of a deleted peering. */
export const drainMs = 10_000;

export interface SessionFacts {
  /** The peer's ID for this peering; "" if the peer dialed. */
  readonly remoteId: string;
  readonly nowMs: number;
}

/** A received resource and the nonce to acknowledge. */
export interface ReceivedResource {
  readonly resource: PeerResource;
  readonly nonce: string;
}

export type SessionEffect =
  | { readonly kind: "send"; readonly message: ReplicationMessage }
  /** The peer subscribed to a resource type. Emitted once per type. */
  | { readonly kind: "follow"; readonly url: string }
  /** Store the resource and report the outcome to `stored`, in any order. */
  | { readonly kind: "store"; readonly received: ReceivedResource }
  /** The peer deleted the peering. */
  | { readonly kind: "terminate" }
  | { readonly kind: "note"; readonly event: StreamEvent }
  /** Stop sending and wait for the peer to close. */
  | { readonly kind: "drain" }
  /** The session is over. `error` is set unless it closed gracefully. */
  | { readonly kind: "end"; readonly error: Error | undefined };

type Effects = readonly SessionEffect[];

const connected = { kind: "note", event: { kind: "connected" } } as const;
const serviceList = structMessage(ExportedServiceList);
const known: ReadonlySet<string> = new Set(Object.values(resourceUrl));

export class PeerSession {
  readonly #remoteId: string;
  #phase: "open" | "draining" | "over" = "open";
  /** True once the peer has sent a message, which shows that it accepted the stream. */
  #isAccepted: boolean;
  /** Resource types that the peer subscribed to. */
  readonly #wanted = new Set<string>();
  #nonceCount = 0;
  #lastHeartbeatMs: number;
  #nextHeartbeatMs: number;
  #drainEndMs = 0;

  constructor({ remoteId, nowMs }: SessionFacts) {
    this.#remoteId = remoteId;
    this.#isAccepted = remoteId === "";
    this.#lastHeartbeatMs = nowMs;
    this.#nextHeartbeatMs = nowMs + heartbeatMs;
  }

  /** The next time at which `clock` must be called; `undefined` once the session is over. */
  get wakeAtMs(): number | undefined {
    if (this.#phase === "over") return undefined;
    if (this.#phase === "draining") return this.#drainEndMs;
    return Math.min(this.#nextHeartbeatMs, this.#lastHeartbeatMs + heartbeatTimeoutMs);
  }

  /** Returns the initial subscriptions. The accepting side never dials, so it needs no addresses. */
  begin(): Effects {
    const { service, serviceList: list, trustBundle, serverAddresses } = resourceUrl;
    const wanted = [service, list, trustBundle, ...(this.#remoteId === "" ? [] : [serverAddresses])];
    return [
      ...(this.#isAccepted ? [connected] : []),
      ...wanted.map((ResourceURL) =>
        send({ Request: { PeerID: this.#remoteId, ResponseNonce: "", ResourceURL, Error: null } }),
      ),
    ];
  }

  receive(message: ReplicationMessage, nowMs: number): Effects {
    if (this.#phase !== "open") return [];
    if (this.#isAccepted) return this.#receive(message, nowMs);
    this.#isAccepted = true;
    return [connected, ...this.#receive(message, nowMs)];
  }

  #receive(message: ReplicationMessage, nowMs: number): Effects {
    const { Request, Response, Terminated, Heartbeat } = message;
    if (Request !== null) return this.#handleRequest(Request);
    if (Response !== null) return this.#handleResponse(Response);
    if (Terminated !== null) return [{ kind: "terminate" }, ...this.#drain(nowMs)];
    if (Heartbeat === null) return [];
    this.#lastHeartbeatMs = nowMs;
    return [{ kind: "note", event: { kind: "heartbeat" } }];
  }

  /** Sends a resource of a type that the peer subscribed to. */
  publish(resource: PeerResource): Effects {
    if (this.#phase !== "open") return [];
    this.#nonceCount += 1;
    const { url, id, message } = resource;
    const Response = {
      Nonce: this.#nonceCount.toString(16).padStart(8, "0"),
      ResourceURL: url,
      ResourceID: id,
      Resource: { TypeURL: url, Value: message },
      Operation: upsertOperation,
    };
    return [
      send({ Response }),
      { kind: "note", event: { kind: "sent" } },
      ...servicesOf("exports", resource),
    ];
  }

  /** ACKs a stored resource, or NACKs it with `problem`. */
  stored({ resource, nonce }: ReceivedResource, problem: string | undefined): Effects {
    if (this.#phase !== "open") return [];
    if (problem === undefined) {
      const event = { kind: "stored" } as const;
      return [{ kind: "note", event }, ...servicesOf("imports", resource), respond(resource.url, nonce)];
    }
    const { url, id } = resource;
    const reason = `upsert error, ResourceURL: "${url}", ResourceID: "${id}": ${problem}`;
    return refuse({ url, nonce }, { status: "internal", reason });
  }

  /** Handles the timers that are due at `wakeAtMs`. */
  clock(nowMs: number): Effects {
    if (this.#phase === "draining" && nowMs >= this.#drainEndMs) return this.closed(undefined);
    if (this.#phase !== "open") return [];
    if (nowMs - this.#lastHeartbeatMs >= heartbeatTimeoutMs) {
      return this.fail(new GrpcError("unknown", "heartbeat timeout"));
    }
    if (nowMs < this.#nextHeartbeatMs) return [];
    this.#nextHeartbeatMs = nowMs + heartbeatMs;
    return [send({ Heartbeat: {} })];
  }

  /** Handles the local deletion of the peering. */
  delete(nowMs: number): Effects {
    return this.#phase === "open" ? [send({ Terminated: {} }), ...this.#drain(nowMs)] : [];
  }

  /** Handles a close by the peer, or a connection failure with `error`. */
  closed(error: Error | undefined): Effects {
    if (this.#phase === "over") return [];
    if (this.#phase === "open") return this.fail(error ?? new Error("stream ended unexpectedly"));
    this.#phase = "over";
    return [{ kind: "end", error: undefined }];
  }

  /** Ends the stream with `error`, which is sent to the peer if it dialed. */
  fail(error: Error): Effects {
    if (this.#phase === "over") return [];
    const isDraining = this.#phase === "draining";
    this.#phase = "over";
    if (isDraining) return [{ kind: "end", error: undefined }];
    const end = { kind: "end", error } as const;
    // We dialed a follower; the peer may well be healthy.
    const isNotLeader = error instanceof GrpcError && error.status === grpcStatus.failedPrecondition;
    if (!this.#isAccepted && isNotLeader) return [end];
    return [{ kind: "note", event: { kind: "disconnected", reason: error.message } }, end];
  }

  #drain(nowMs: number): Effects {
    this.#phase = "draining";
    this.#drainEndMs = nowMs + drainMs;
    return [{ kind: "note", event: { kind: "disconnected", reason: "" } }, { kind: "drain" }];
  }

  #handleRequest({
    PeerID,
    ResponseNonce,
    ResourceURL: url,
    Error: refusal,
  }: NonNullable<ReplicationMessage["Request"]>): Effects {
    if (!known.has(url)) return this.#reject(`subscription request to unknown resource URL: ${url}`);
    const acknowledged = { kind: "note", event: { kind: "acknowledged" } } as const;
    if (this.#wanted.has(url)) {
      if (refusal === null) return [acknowledged];
      const reason = `client peer was unable to apply resource: ${refusal.Message}`;
      return [{ kind: "note", event: { kind: "refused", reason } }];
    }
    const initial = "initial subscription requests for a resource type must";
    if (this.#remoteId !== "" && PeerID !== "" && PeerID !== this.#remoteId) {
      return this.#reject(
        `${initial} have consistent PeerID values: got="${PeerID}" expected="${this.#remoteId}"`,
      );
    }
    if (ResponseNonce !== "") return this.#reject(`${initial} not contain a nonce`);
    if (refusal !== null) return this.#reject(`${initial} not contain an error`);
    this.#wanted.add(url);
    return [acknowledged, { kind: "follow", url }];
  }

  #handleResponse(response: NonNullable<ReplicationMessage["Response"]>): Effects {
    const { Nonce: nonce, ResourceURL: url, ResourceID: id, Resource } = response;
    const reason = problemOf(response);
    if (reason !== undefined) return refuse({ url, nonce }, { status: "invalidArgument", reason });
    // An empty message has no bytes.
    const message = must(Resource, "a response without a problem has a resource").Value ?? new Uint8Array();
    return [{ kind: "store", received: { resource: { url, id, message }, nonce } }];
  }

  #reject(reason: string): Effects {
    return this.fail(new GrpcError("invalidArgument", reason));
  }
}

function problemOf({
  Nonce,
  ResourceURL: url,
  ResourceID,
  Resource,
  Operation,
}: NonNullable<ReplicationMessage["Response"]>): string | undefined {
  if (!known.has(url)) return `received response for unknown resource type "${url}"`;
  if (Nonce === "") return `received response without a nonce for: ${url}:${ResourceID}`;
  if (Operation !== upsertOperation) return `unsupported operation: ${Operation}`;
  if (Resource === null) return "received upsert response with no content";
  return Resource.TypeURL === url
    ? undefined
    : `mismatched resourceURL "${url}" and Any typeUrl "${Resource.TypeURL}"`;
}

function send(given: Partial<ReplicationMessage>): SessionEffect {
  return { kind: "send", message: ReplicationMessage.make(given) };
}

type Refusal = NonNullable<NonNullable<ReplicationMessage["Request"]>["Error"]>;

function respond(ResourceURL: string, ResponseNonce: string, refusal: Refusal | null = null): SessionEffect {
  return send({ Request: { PeerID: "", ResponseNonce, ResourceURL, Error: refusal } });
}

function refuse(
  { url, nonce }: { readonly url: string; readonly nonce: string },
  { status, reason }: { readonly status: keyof typeof grpcStatus; readonly reason: string },
): Effects {
  return [
    { kind: "note", event: { kind: "unstored", reason } },
    respond(url, nonce, { Code: grpcStatus[status], Message: reason }),
  ];
}

/** Reports the imported or exported services of a list. The message was already decoded or is our own. */
function servicesOf(kind: "exports" | "imports", { url, message }: PeerResource): Effects {
  if (url !== resourceUrl.serviceList) return [];
  const services = serviceList.decode(message).Services ?? [];
  return [{ kind: "note", event: { kind, services } }];
}
