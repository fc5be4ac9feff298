/**
 * Keeps the servers that a recovery declared lost away from the recovered cluster.
 *
 * Lost servers that return may form a quorum of their old configuration. Their leader would learn the new term, win
 * the next one and depose the recovered leader. So their requests fail before they reach the core, with an error that
 * makes the sender stop. A server whose log was removed passes: it sends nothing until it has the new log.
 */
import { unreachable } from "../../lib/assert.ts";
import type { RaftRequest } from "../core/messages.ts";
import { RaftDataError } from "./refusal.ts";
import type { Transport, TransportResult, TransportReply } from "./transport/transport.ts";

const refusalPattern = /^the sender was declared lost in a recovery at index (\d+)$/u;

export interface FenceDeps {
  /** Returns the first index of the recovered log, if `id` was declared lost and is not a member again. */
  fenceIndexOf(id: string): number | undefined;
  ownLastIndex(): number;
  /** Called when a peer has refused this server as lost. */
  excluded(error: RaftDataError): void;
}

/** Passes each inbound request to `intercept`, which answers it itself or lets `handle` take it to the core. */
export function interceptedTransport(
  inner: Transport,
  intercept: (message: RaftRequest, handle: () => Promise<TransportReply>) => Promise<TransportReply>,
): Transport {
  return {
    send: (to, message) => inner.send(to, message),
    flush: () => inner.flush(),
    sendSnapshot: (to, transfer) => inner.sendSnapshot(to, transfer),
    serve: (handler, watch) =>
      inner.serve(
        {
          request: (message, from) => intercept(message, () => handler.request(message, from)),
          snapshot: (transfer, from) => intercept(transfer.message, () => handler.snapshot(transfer, from)),
        },
        watch,
      ),
  };
}

export function fencedTransport(inner: Transport, deps: FenceDeps): Transport {
  const refusing = interceptedTransport(inner, (message, handle) => {
    const { id } = message.header;
    const index = id === undefined ? undefined : deps.fenceIndexOf(id);
    if (index === undefined || senderIndexOf(message) >= index) return handle();
    return Promise.resolve({
      kind: "error",
      error: `the sender was declared lost in a recovery at index ${index}`,
    });
  });

  let isExcluded = false;
  const inspect = (result: TransportResult, peer: string): void => {
    if (result.kind !== "failed" || isExcluded) return;
    const index = refusalPattern.exec(result.remoteError ?? "")?.[1];
    // A rejoined server's heartbeat is refused too, by a follower that has not stored its membership yet.
    if (index === undefined || deps.ownLastIndex() >= Number(index)) return;
    isExcluded = true;
    deps.excluded(
      new RaftDataError(
        `the cluster of ${peer} was recovered without this server, whose log may conflict with it: ` +
          "to rejoin, move the raft directory out of the data directory and start again",
      ),
    );
  };

  return {
    ...refusing,
    send: (to, message) => {
      const result = inner.send(to, message);
      // Observed on the side, so that responses take no extra turn.
      void result.then((settled) => inspect(settled, to.address));
      return result;
    },
  };
}

/** Returns an index that the sender's log is known to reach. */
function senderIndexOf(message: RaftRequest): number {
  switch (message.kind) {
    case "appendEntries":
      return message.prevLogIndex;
    case "installSnapshot":
    case "requestVote":
    case "requestPreVote":
      return message.lastLogIndex;
    case "timeoutNow":
      return 0;
    default:
      return unreachable(message);
  }
}
