/**
 * Maintains outbound peering streams and closes those of deleted peerings.
 *
 * Each peering has a loop that tries its addresses in turn, rereading them each time. A change to the peering cuts the
 * backoff short, since it may fix the failure.
 */
import { isDialer, isPeeringLive } from "../../domain/peering-state.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { pauseOrChange } from "../../lib/async/pause.ts";
import type { GrpcClientStream, GrpcStreamDialer } from "../../rpc/grpc/grpc-stream.ts";
import { getPeeringById, getPeeringSecrets, listPeerings } from "../../state/peering/peerings.ts";
import { WatchSet } from "../../state/store/watch.ts";
import { ReplicationMessage, streamResourcesPath } from "../../wire/peering/stream.ts";
import type { Peering } from "../../wire/peering/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { RootContext } from "../context.ts";
import { notDialedText } from "../snapshot/restored-targets.ts";
import { dialAddresses } from "./dial-addresses.ts";
import { dialFirst, type Dialed } from "./dial-first.ts";
import { targetOf } from "./dialer.ts";
import type { PeeringStreams } from "./peer-streams.ts";
import { withRefusal } from "./precedence.ts";
import { heartbeatMs } from "./session.ts";
import { retryDelayMs } from "./retry-delay.ts";
import { replicationMessage } from "./running-stream.ts";
import type { StreamTracker } from "./tracker.ts";
import { leaderController } from "../leader/controller.ts";
import { historyIdOf } from "../leader/history-id.ts";
import type { LeaderRoutine } from "../leader/leader-routine.ts";
import type { Scope } from "../../state/store/scope.ts";

const connectMs = 10_000;

export interface PeeringWorkDeps {
  readonly context: RootContext;
  readonly log: Log;
  readonly lines: GrpcStreamDialer;
  readonly streams: PeeringStreams;
  readonly tracker: StreamTracker;
}

interface DialParams {
  readonly peering: Peering;
  readonly secret: string;
  readonly addresses: ReturnType<typeof dialAddresses>;
}

export function peeringDialing(deps: PeeringWorkDeps): LeaderRoutine {
  const { context, log, streams, tracker } = deps;
  const loops = new Map<string, AbortController>();
  return leaderController(context, {
    settle: (scope, signal) => {
      // Read streams first: a peering may be written and its stream opened between the two reads.
      const open = streams.ids;
      const all = listPeerings(scope).value;
      tracker.keepOnly(new Set(all.map(({ ID }) => ID)));

      const livePeerings = all.filter(isPeeringLive);
      const wanted = new Set(livePeerings.map(({ ID }) => ID));
      for (const id of open) if (!wanted.has(id)) streams.delete(id);
      for (const [id, loop] of loops) if (!wanted.has(id) || loop.signal.aborted) stop(loops, id);

      for (const { ID } of livePeerings) {
        if (loops.has(ID) || dialParamsOf(scope, ID) === undefined) continue;
        const loop = new AbortController();
        loops.set(ID, loop);
        signal.addEventListener("abort", () => loop.abort(), { once: true, signal: loop.signal });
        void keepStream(deps, ID, loop.signal).finally(() => loop.abort());
      }
      return Promise.resolve();
    },
    failed: (error) => log.error("failed to list the peerings to dial", { error: messageOf(error) }),
  });
}

function stop(loops: Map<string, AbortController>, id: string): void {
  loops.get(id)?.abort();
  loops.delete(id);
}

/** Returns `undefined` if the peering is deleted, is dialed by the other side, or has no stream secret yet. */
function dialParamsOf(scope: Scope, id: string): DialParams | undefined {
  const peering = getPeeringById(scope, id).value;
  const secret = getPeeringSecrets(scope, id)?.Stream?.ActiveSecretID ?? "";
  if (peering === undefined || !isPeeringLive(peering) || !isDialer(peering) || secret === "") {
    return undefined;
  }
  return { peering, secret, addresses: dialAddresses(scope, peering) };
}

/** Redials until the peering is deleted or `signal` aborts. Never rejects. */
async function keepStream(deps: PeeringWorkDeps, id: string, signal: AbortSignal): Promise<void> {
  const { context, log, tracker } = deps;
  const { clock } = context;
  let failedCount = 0;
  let round = 0;
  // The addresses that this round has not reached yet. One of them may be the leader, however slow it is.
  let left: readonly string[] = [];
  let yieldsTo: readonly string[] = [];
  let secret = "";

  while (!signal.aborted) {
    const dialParams = dialParamsOf(deps.context.store, id);
    if (dialParams === undefined) return;
    // A new secret makes this cluster the original.
    if (dialParams.secret !== secret) yieldsTo = [];
    secret = dialParams.secret;

    const beganMs = clock.monotonicMs();
    const peer = dialParams.peering.Name;
    const groups = dialParams.addresses;
    left = left.filter((one) => groups.flat().includes(one));
    let candidates = left;
    if (left.length === 0) {
      candidates = groups[round % groups.length] ?? [];
      round += 1;
    }
    let address = candidates.join(",");
    left = [];

    try {
      const dialed = await dial(deps, dialParams, candidates);
      address = dialed.address;
      left = dialed.others;
      await stream(deps, dialed.connection, { ...dialParams, yieldsTo, signal });
      log.info("closed outbound stream", { peer });
      return;
    } catch (error) {
      if (signal.aborted) return;
      // Start afresh after a long-lived stream: any server may lead now.
      if (clock.monotonicMs() - beganMs > heartbeatMs) {
        failedCount = 0;
        round = 0;
        left = [];
      }
      failedCount += 1;
      yieldsTo = withRefusal(yieldsTo, error);

      const delayMs = retryDelayMs(failedCount, error);
      const reason = messageOf(error);
      tracker.record(id, { kind: "unreachable", reason });
      log[delayMs < 1000 ? "debug" : "warn"]("failed to establish a peering stream", {
        peer,
        address,
        reason,
        delay_ms: delayMs,
      });
      if (await sleepUnlessChanged(deps, { id, known: dialParams, delayMs, signal })) failedCount = 0;
    }
  }
}

/** Rejects with the last error if no address can be reached. */
async function dial(
  { context: { clock, restored }, lines }: PeeringWorkDeps,
  { peering, secret }: DialParams,
  addresses: readonly string[],
): Promise<Dialed<GrpcClientStream>> {
  if (restored?.hasStreamSecret(secret) === true) {
    throw new RpcError(notDialedText("a peer", "establish the peering with a new token"));
  }
  if (peering.PeerID === "") {
    throw new RpcError("expected PeerID to be non empty; the wrong end of peering is being dialed");
  }
  let failure: unknown = new RpcError("the peer has no address");
  const dialed = await dialFirst(addresses, {
    clock,
    open: (address) => lines.open(targetOf(peering, address), streamResourcesPath, connectMs),
    onFailure: (_address, error) => {
      failure = error;
    },
  });
  if (dialed === undefined) throw failure;
  return dialed;
}

interface StreamParams extends DialParams {
  readonly yieldsTo: readonly string[];
  readonly signal: AbortSignal;
}

/** Runs one stream. Resolves when the peering ends; rejects on any other disconnect. */
async function stream(
  { context, streams }: PeeringWorkDeps,
  line: GrpcClientStream,
  { peering, secret: StreamSecretID, yieldsTo: YieldsTo, signal }: StreamParams,
): Promise<void> {
  const { PeerID, Partition } = peering;
  try {
    if (signal.aborted) return;

    const { datacenter: Datacenter, locality: Locality = null } = context.settings;
    // The history ID stands in with etcd and beside older servers. A copy inherits neither ID.
    const ClusterID = context.consensus.status().clusterId ?? historyIdOf(context.store);
    const open = ReplicationMessage.make({
      Open: {
        PeerID,
        StreamSecretID,
        Remote: { Partition, Datacenter, Locality },
        Dialer: { ClusterID, YieldsTo },
      },
    });
    await line.send(replicationMessage.encode(open));

    await streams.run({
      peering,
      remoteId: PeerID,
      messages: line.messages(),
      send: (message) => line.send(message),
      finish: () => line.finish(),
    });
  } finally {
    line.close();
  }
}

interface Wait {
  readonly id: string;
  readonly known: DialParams;
  readonly delayMs: number;
  readonly signal: AbortSignal;
}

/** Sleeps for the delay. Returns `true` early if the dial parameters change. */
async function sleepUnlessChanged(
  deps: PeeringWorkDeps,
  { id, known, delayMs, signal }: Wait,
): Promise<boolean> {
  const { clock, store } = deps.context;
  const endMs = clock.monotonicMs() + delayMs;
  for (;;) {
    const watch = new WatchSet();
    if (isOther(dialParamsOf(store.recording(watch), id), known)) return true;
    const leftMs = endMs - clock.monotonicMs();
    if (leftMs <= 0 || signal.aborted) return false;
    const changing = (wake: () => void): Disposable => store.watches.watch(watch, wake);
    await pauseOrChange(changing, { clock, delayMs: leftMs, signal });
  }
}

function isOther(dialParams: DialParams | undefined, known: DialParams): boolean {
  return dialParams === undefined || JSON.stringify(factsOf(dialParams)) !== JSON.stringify(factsOf(known));
}

function factsOf({ peering, secret, addresses }: DialParams): readonly unknown[] {
  const { PeerID, PeerCAPems, PeerServerName } = peering;
  return [PeerID, PeerCAPems, PeerServerName, secret, addresses];
}
