/** Compares what a server acknowledges with what it holds, by content: two histories may share indexes and terms. */
import type { ServerHost } from "../../../../src/main/server/server-deps.ts";
import type { Entry } from "../../../../src/raft/core/entry.ts";
import type { RaftRequest } from "../../../../src/raft/core/messages.ts";
import type { TransportReply } from "../../../../src/raft/node/transport/transport.ts";
import { kvs } from "../../../../src/state/kv/tables.ts";
import type { SimHost } from "../../host.ts";
import { keyIn } from "../ledger.ts";

interface ProbeDeps {
  readonly host: SimHost;
  readonly isDiscarded: (key: string) => boolean;
  readonly report: () => void;
}

export function withAcknowledgementProbe(plain: ServerHost, deps: ProbeDeps): ServerHost {
  return {
    ...plain,
    transport: (transport) => ({
      send: (to, message) => transport.send(to, message),
      flush: () => transport.flush(),
      sendSnapshot: (to, transfer) => transport.sendSnapshot(to, transfer),
      serve: (handler, watch) =>
        transport.serve(
          {
            request: async (message, from) => checked(deps, message, await handler.request(message, from)),
            snapshot: (transfer, from) => handler.snapshot(transfer, from),
          },
          watch,
        ),
    }),
  };
}

function checked(deps: ProbeDeps, request: RaftRequest, reply: TransportReply): TransportReply {
  const isAccepted = reply.kind === "response" && "success" in reply.message && reply.message.success;
  if (!isAccepted || request.kind !== "appendEntries") return reply;
  // The same commit may have stored a later leader's entries over these.
  if (deps.host.disk.data.log.hardState.term > request.term) return reply;

  if (!request.entries.every((entry) => holds(deps, entry))) deps.report();
  return reply;
}

/** Looks for the entry's key in the log, or in the state if a snapshot covers its index. */
function holds({ host, isDiscarded }: ProbeDeps, entry: Entry): boolean {
  const key = keyIn(entry);
  if (key === undefined || isDiscarded(key)) return true;

  const [stored] = host.disk.data.log.entries(entry.index, entry.index, 0);
  if (stored !== undefined) return keyIn(stored) === key;
  return host.store === undefined || kvs.get(host.store, key) !== undefined;
}
