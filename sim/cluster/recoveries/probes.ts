/** Observes a server's stores, state machine and transport, and reports each step of a recovery. */
import type { ServerHost } from "../../../src/main/server/server-deps.ts";
import type { StateMachine } from "../../../src/ports/consensus.ts";
import type { RaftRequest } from "../../../src/raft/core/messages.ts";
import type { LogCommit, LogStore } from "../../../src/raft/node/log-store.ts";
import type { Chunks, SnapshotStore } from "../../../src/raft/node/snapshot-store.ts";
import type { Transport, TransportReply } from "../../../src/raft/node/transport/transport.ts";
import type { SimHost } from "../host.ts";
import type { Ledger } from "./ledger.ts";
import type { Step } from "./steps.ts";

export interface ProbeDeps {
  readonly host: SimHost;
  readonly ledger: Ledger;
  /** Returns a promise if the step is interrupted. It resolves when the server may go on, and never after its crash. */
  readonly reach: (step: Step) => Promise<void> | undefined;
  readonly failed: (error: unknown) => void;
}

/** Changes the stores in place. */
export function withProbes(plain: ServerHost, deps: ProbeDeps): ServerHost {
  const { stores, peersFile } = plain;
  probeLog(stores.store, deps);
  probeSnapshots(stores.snapshots, deps);

  return {
    ...plain,
    watch: (machine, store) => probeMachine(plain.watch(machine, store), deps),
    transport: (transport) => probeTransport(transport, deps),
    peersFile: peersFile && {
      ...peersFile,
      remove: () => {
        peersFile.remove();
        void deps.reach("peers-file-removed");
      },
    },
  };
}

/** Names the origin of a state that replaces the server's own. */
function sourceOf({ disk, core }: SimHost): "peers" | "backup" | "snapshot" {
  if (disk.data.peersFile !== undefined) return "peers";
  return core?.consensus?.status().role === "leader" ? "backup" : "snapshot";
}

function probeLog(store: LogStore, { host, ledger, reach }: ProbeDeps): void {
  const commit = store.commit.bind(store);
  store.commit = async (next) => {
    const steps = stepsAround(next, host);
    for (const { entries } of next.changes) ledger.recordEntries(entries);

    for (const [before] of steps) await reach(before);
    await commit(next);
    for (const [, after] of steps) await reach(after);
  };

  const { integrity } = store;
  if (integrity === undefined) return;
  const repair = integrity.repair.bind(integrity);
  integrity.repair = async (compactThrough) => {
    void reach("log-rewriting");
    await repair(compactThrough);
    await reach("log-rewritten");
  };
}

function stepsAround({ changes }: LogCommit, host: SimHost): (readonly [Step, Step])[] {
  const before = host.disk.data.log.hardState;
  const after = changes.findLast(({ hardState }) => hardState !== undefined)?.hardState ?? before;

  const steps: (readonly [Step, Step])[] = [];
  if (before.term === 0 && after.repair !== undefined) steps.push(["repair-beginning", "repair-begun"]);
  if (before.repair !== undefined && after.repair === undefined)
    steps.push(["repair-ending", "repair-ended"]);
  if (changes.some(({ restartAfter }) => restartAfter !== undefined))
    steps.push([`${sourceOf(host)}-log-restarting`, `${sourceOf(host)}-log-restarted`]);
  return steps;
}

function probeSnapshots(snapshots: SnapshotStore, { host, ledger, reach }: ProbeDeps): void {
  const write = snapshots.write.bind(snapshots);
  snapshots.write = async (metadata, chunks, crc) => {
    const isOwnState = metadata.index <= (host.core?.consensus?.status().appliedIndex ?? 0);
    if (isOwnState) return write(metadata, chunks, crc);

    const source = sourceOf(host);
    const meta = await write(
      metadata,
      followedBy(chunks, () => reach(`${source}-storing`)),
      crc,
    );
    await reach(`${source}-stored`);
    return meta;
  };

  const stage = snapshots.stage.bind(snapshots);
  snapshots.stage = async (chunks) => {
    const staged = await stage(followedBy(chunks, () => reach("backup-storing")));
    const commit: typeof staged.commit = async (metadata) => {
      ledger.restoredAt ??= metadata;
      const meta = await staged.commit(metadata);
      await reach("backup-stored");
      return meta;
    };
    return { ...staged, commit };
  };

  const remove = snapshots.remove.bind(snapshots);
  snapshots.remove = async (end) => {
    await reach("snapshot-dropping");
    await remove(end);
  };
}

async function* followedBy(chunks: Chunks, end: () => Promise<void> | undefined): AsyncGenerator<Uint8Array> {
  yield* chunks;
  await end();
}

function probeMachine(machine: StateMachine, { host, reach }: ProbeDeps): StateMachine {
  return {
    ...machine,
    load: () => {
      if (sourceOf(host) === "backup") void reach("backup-decoding");
      return machine.load();
    },
  };
}

function probeTransport(transport: Transport, { host, ledger, reach, failed }: ProbeDeps): Transport {
  const checked = (request: RaftRequest, reply: TransportReply): TransportReply => {
    if (reply.kind !== "response" || !("success" in reply.message) || !reply.message.success) return reply;

    const violation = ledger.recordAcknowledgement(host, request);
    if (violation !== undefined) failed(violation);
    if (request.kind === "installSnapshot") void reach("snapshot-acknowledged");
    return reply;
  };

  return {
    send: (to, message) => transport.send(to, message),
    flush: () => transport.flush(),
    sendSnapshot: async (to, transfer) => {
      await reach("snapshot-sending");
      return transport.sendSnapshot(to, transfer);
    },
    serve: (handler, watch) =>
      transport.serve(
        {
          request: async (message, from) => checked(message, await handler.request(message, from)),
          snapshot: async ({ message, chunks }, from) => {
            await reach("snapshot-offered");
            const transfer = { message, chunks: followedBy(chunks, () => reach("snapshot-decoding")) };
            return checked(message, await handler.snapshot(transfer, from));
          },
        },
        watch,
      ),
  };
}
