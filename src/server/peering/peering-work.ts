/** The leader's peering routines: accepts and dials streams, and cleans up deleted peerings. */
import { peeringTerminate } from "../../fsm/peering/peering-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Log } from "../../lib/log.ts";
import type { GrpcStream, GrpcStreamDialer } from "../../rpc/grpc/grpc-stream.ts";
import { listPeerings } from "../../state/peering/peerings.ts";
import type { RootContext } from "../context.ts";
import { StreamAcceptor } from "./acceptance.ts";
import { openPeerExports } from "./exports/peer-exports.ts";
import { openPeerImports } from "./imports/peer-imports.ts";
import { notLeader } from "./not-leader.ts";
import { PeeringStreams } from "./peer-streams.ts";
import type { StreamTracker } from "./tracker.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { peeringDialing, type PeeringWorkDeps } from "./peering-dialing.ts";
import { peeringRemoval } from "./peering-removal.ts";

export interface PeeringWork {
  /** Serves an inbound stream. Rejects with the error to send to the peer. Leader only. */
  accept(line: GrpcStream): Promise<void>;
  start(): void;
  /** Safe to call without `start`. */
  stop(): void;
}

const goneText = "node is not a leader anymore; cannot continue streaming";

export function peeringWork(
  context: RootContext,
  shared: { readonly log: Log; readonly lines: GrpcStreamDialer; readonly tracker: StreamTracker },
): PeeringWork {
  const { clock, consensus, store, log, settings, authority } = context;
  const streams = new PeeringStreams({
    ...shared,
    clock,
    exports: openPeerExports({ store, clock, log, settings, isMeshOff: authority === undefined }),
    imports: openPeerImports(context),
    terminate: async (ID) => propose(consensus, peeringTerminate, { ID }),
  });
  const deps: PeeringWorkDeps = { ...shared, context, streams };
  const work = [peeringDialing(deps), peeringRemoval(deps), peeringMetrics(deps)];
  const acceptance = new StreamAcceptor(context, streams);

  return {
    accept: (line) => acceptance.accept(line),
    start: () => {
      streams.lead();
      for (const one of work) one.start();
    },
    stop: () => {
      for (const one of work) one.stop();
      streams.resign(notLeader(goneText, consensus.status().leaderAddress ?? ""));
    },
  };
}

const metricsIntervalMs = 9_000;

/** Emits peering health metrics. Source: Consul's emitPeeringMetricsOnce. */
function peeringMetrics({ context, tracker }: PeeringWorkDeps): LeaderRoutine {
  const { clock, metrics, store } = context;
  return new LeaderRoutine(async (signal) => {
    for (;;) {
      await pause(clock, metricsIntervalMs, signal);
      if (signal.aborted) return;
      for (const { ID, Name } of listPeerings(store).value) {
        const labels = [
          { name: "peer_name", value: Name },
          { name: "peer_id", value: ID },
        ];
        const stream = tracker.stateOf(ID);
        if (stream !== undefined) {
          metrics.gauge("peering.exported_services", stream.exportedServices.length, labels);
        }
        metrics.gauge("peering.healthy", tracker.isHealthy(ID) ? 1 : 0, labels);
      }
    }
  });
}
