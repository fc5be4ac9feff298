/** The `Coordination.*` endpoints. An agent waits by alternating `Apply` and the blocking query `Progress`. */
import * as codes from "../../domain/errors/codes.ts";
import { coordinationWaitMsMax, lockSessionsMax, queuedValueBytesMax } from "../../domain/kv-limits.ts";
import { coordinationCommand } from "../../fsm/locks/command.ts";
import { renderGoDurationMs } from "../../lib/go/duration.ts";
import { barrierProgress } from "../../state/locks/barrier.ts";
import { contenderProgress } from "../../state/locks/waiters.ts";
import { claimProgress, watchWorker } from "../../state/queues/work-queue.ts";
import { kvMaxIndex } from "../../state/kv/kv.ts";
import { sessionsIndex } from "../../state/sessions/session.ts";
import type { Scope } from "../../state/store/scope.ts";
import * as methods from "../../wire/locks/methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { CoordinationReply, CoordinationRequest, ProgressRequest } from "../../wire/locks/structs.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { listLocks } from "./lock-list.ts";
import { delayProblem, limitReason } from "../../domain/queues.ts";
import { admitKeyWrite, proposeKeyWrite } from "../kv/key-write.ts";
import { features } from "../../wire/gossip/features.ts";

/** Limits the retries of an acquisition. It is retried if a key or a session changed after its lock delay was read. */
const attemptsMax = 16;

async function apply(
  server: ServerContext,
  request: CoordinationRequest,
  caller: Caller,
): Promise<CoordinationReply> {
  const { scope } = caller;
  const problem = requestProblem(request) ?? delayProblem("delay", request.Delay);
  if (problem !== undefined) throw new RpcError(`${codes.invalidRequest.text}: ${problem}`);
  const write = (): Promise<CoordinationReply> => proposeRequest(server, request, caller);
  if (request.Op !== "claim") return write();
  // The gate answers a claim of an empty queue without a proposal.
  admitKeyWrite(
    { server, scope },
    { command: coordinationCommand, body: request, author: { kind: "caller", caller } },
  );
  return server.claimGate
    .claim(scope, request, write)
    .finally(() => server.idleWorkers.endOffer(scope, request));
}

async function proposeRequest(
  server: ServerContext,
  request: CoordinationRequest,
  caller: Caller,
): Promise<CoordinationReply> {
  const { scope } = caller;
  for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
    const body = { ...request, Reason: request.Reason && limitReason(request.Reason) };
    if (request.IsUncounted) body.IsUncounted = server.consensus.gate.has(features.queueStalls);
    if (request.Op === "acquire") {
      body.DelayMs = Math.ceil(server.lockDelays.remainingMs(request.Key));
      body.Index = Math.max(kvMaxIndex(scope), sessionsIndex(scope));
    }
    const reply = unlessRefused(
      await proposeKeyWrite(
        { server, scope },
        { command: coordinationCommand, body, author: { kind: "caller", caller } },
      ),
    );
    if (reply.Status !== "stale") return reply;
  }
  throw new RpcError("The key changes too often to check its lock delay, try again later");
}

function requestProblem({
  Op,
  Key,
  Session,
  Mode,
  Limit,
  Round,
  Value,
  WaitMs,
}: CoordinationRequest): string | undefined {
  if (Key === "") return "missing key";
  if (Session === "") return "missing session";
  if (WaitMs > coordinationWaitMsMax) {
    return `a request can wait for at most ${renderGoDurationMs(coordinationWaitMsMax)}`;
  }
  if (Limit > lockSessionsMax) return `at most ${lockSessionsMax} sessions can share a key`;
  if ((Value?.length ?? 0) > queuedValueBytesMax) {
    return `the value of a queued lock can have at most ${queuedValueBytesMax} bytes`;
  }

  if (Op === "acquire") return Mode === "exclusive" || Mode === "shared" ? undefined : "unknown mode";
  if (Op === "arrive") {
    return Mode === "barrier" && Limit > 0 && Round > 0 ? undefined : "missing count or round";
  }
  return ["pause", "claim", "ack", "release"].includes(Op) ? undefined : "unknown operation";
}

function progressOf(scope: Scope, request: ProgressRequest): CoordinationReply {
  if (request.Op === "claim") return claimProgress(scope, request);
  return request.Op === "arrive" ? barrierProgress(scope, request) : contenderProgress(scope, request);
}

const readProgress = endpoint({
  method: methods.coordinationProgress,
  handle: async (server, request, caller) => {
    const isWorker = request.Op === "claim";
    const onOffer = (wake: () => void): Disposable =>
      server.idleWorkers.add({ scope: caller.scope, clock: server.clock, id: request, wake });
    const reader = { server, caller, interrupt: isWorker ? onOffer : undefined };
    const { value, meta } = await blockingRead(reader, request, (scope) => {
      // A worker does not watch its queue, or a push would wake all of them.
      if (isWorker) watchWorker(scope, request);
      const found = progressOf(isWorker ? caller.scope : scope, request);
      // The caller waits for another status, and an idle queue's index moves with every key.
      return { index: found.Status === "waiting" ? 0 : found.StatusIndex, value: found };
    });
    return { Status: value.Status, StatusIndex: value.StatusIndex, ...meta };
  },
});

const readStatus = endpoint({
  method: methods.coordinationStatus,
  handle: async (server) => {
    if (server.consensus.gate.has(features.coordination)) return true;
    // The caller needs no permission, so the refusal names no server.
    throw new RpcError(methods.coordinationRefusals.unsupported);
  },
});

export const coordinationEndpoints: readonly AnyEndpoint[] = [
  endpoint({ method: methods.coordinationApply, handle: apply }),
  endpoint({ method: methods.coordinationLocks, handle: listLocks }),
  readProgress,
  readStatus,
];
