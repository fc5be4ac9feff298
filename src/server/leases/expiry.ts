/**
 * The leader's routine that expires leases.
 *
 * Only time in which a renewal could have arrived counts against a lease. A new leader restarts every TTL, and a leader
 * discounts its own pauses and the time in which a server without leases may have received the renewals.
 */
import { pause } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import { hasMeta, leasedNodeMeta } from "../../wire/external/marks.ts";
import type { RootContext } from "../context.ts";
import { awaitHeldRenewals } from "../sessions/await-held-renewals.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { emptyNodeOps, findLease } from "./catalog-ops.ts";
import type { LeaseStore } from "./lease-store.ts";
import { Renewals } from "./renewals.ts";
import { nodes, checks } from "../../state/catalog/tables.ts";
import { type SlicedWork, collectSliced, forEachSliced } from "../../lib/async/sliced-work.ts";
import { features } from "../../wire/gossip/features.ts";

const tickMs = 500;
/** A tick that is this late indicates a paused process. */
const lateMs = 500;
/** Added to the TTL after an election: clients must time out on the old leader and find the new one. */
const graceMs = 10_000;
/** Interval of the scan for leases and empty nodes that other writers left in the catalog. */
const scanMs = 60_000;
const batchMax = 512;

export function leaseExpiry(server: RootContext, leases: LeaseStore): LeaderRoutine {
  return new LeaderRoutine(async (signal) => {
    const { clock, log } = server;
    const renewals = new Renewals();
    leases.renewals = renewals;

    let scanDueMs = 0;
    let isBusy = false;
    const work = async (): Promise<void> => {
      isBusy = true;
      try {
        if (clock.monotonicMs() >= scanDueMs) {
          scanDueMs = clock.monotonicMs() + scanMs;
          await scan(server, leases);
        }
        await expireDue(server, leases, signal);
      } catch (error) {
        if (!signal.aborted) log.warn("failed to expire leases, will retry", { error: messageOf(error) });
      }
      isBusy = false;
    };

    while (!signal.aborted) {
      if (!isBusy) void work();
      const beforeMs = clock.monotonicMs();
      await pause(clock, tickMs, signal);
      const nowMs = clock.monotonicMs();
      if (nowMs - beforeMs > tickMs + lateMs || (renewals.size > 0 && !acceptsRenewals(server))) {
        renewals.discount(beforeMs, nowMs);
      }
    }
  });
}

function acceptsRenewals({ consensus }: RootContext): boolean {
  return consensus.gate.has(features.leaseExpiry) && consensus.status().isCutOff !== true;
}

async function scan(server: RootContext, leases: LeaseStore): Promise<void> {
  const empty = await server.clock.slicer.run(sweep(server, leases.renewals));
  await Promise.all(empty.slice(0, batchMax).map((node) => leases.removeEmptyNode(node)));
}

/** Aligns the renewals with the catalog, and returns the empty nodes. Each step reads the present state. */
function* sweep({ store, clock }: RootContext, renewals: Renewals): SlicedWork<readonly string[]> {
  // A lease that was deregistered from the catalog would count against the limit until its TTL ends.
  yield* renewals.forgetAll(
    ({ Node, ServiceID, Namespace = "" }) => findLease(store.in(Namespace), Node, ServiceID) === undefined,
  );
  for (const scope of namespaceScopes(store)) {
    yield* forEachSliced(checks.walkGroup(scope, "leases", ""), ({ Node, ServiceID }) => {
      const check = findLease(scope, Node, ServiceID);
      if (check !== undefined && !renewals.has(check)) renewals.adopt(check, clock.monotonicMs() + graceMs);
    });
  }
  return yield* collectSliced(nodes.walk(store), (node) =>
    hasMeta(node, leasedNodeMeta) && emptyNodeOps(store, node.Node).length > 0 ? node.Node : undefined,
  );
}

async function expireDue(
  { clock, consensus }: RootContext,
  leases: LeaseStore,
  signal: AbortSignal,
): Promise<void> {
  const due = [...leases.renewals.due(clock.monotonicMs())].slice(0, batchMax);
  if (due.length === 0) return;
  // Without a quorum, the expiry would stay in the log and could commit after the outage.
  await awaitHeldRenewals(consensus, clock);
  if (!signal.aborted) await Promise.all(due.map((lease) => leases.expire(lease)));
}
