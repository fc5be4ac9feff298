/** Adapts a user's decoded snapshot to the running cluster, so that all changes take effect with the restore. */
import type { Access } from "../../acl/access.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { SnapshotTarget } from "../../ports/snapshots.ts";
import type { Scope } from "../../state/store/scope.ts";
import {
  addLaterMachines,
  dropInvitations,
  dropLaterMachines,
  machineTokensVersion,
  type Machines,
} from "../joining/restore.ts";
import { closeBootstrap, findEndedInvitations } from "../joining/restored-access.ts";
import { planIndex, type DecodedBackup, type IndexPlan } from "../quorum/lost-indexes.ts";

export type RestoreTarget = SnapshotTarget & { readonly hasSetupRecord: boolean };

export interface RestorePlanDeps {
  readonly consensus: Consensus;
  readonly store: Scope;
  readonly clock: Clock;
  /** Without it, a restore keeps no tokens. */
  readonly machines?: Machines;
  readonly initialManagement?: () => string;
  /** Token resolver; absent if ACLs are disabled. */
  readonly access?: Access | undefined;
}

export interface RestorePlan extends IndexPlan {
  readonly absent: readonly string[];
  readonly warnings: readonly string[];
  /** Returns the plan for the machines that have joined or were removed since, or `undefined` if there are none. */
  revise(): SlicedWork<RestorePlan | undefined>;
}

/** Changes `backup.restored`. Throws `RpcError` to refuse it. */
export function* planRestore(
  { store, consensus, machines, access, clock, initialManagement }: RestorePlanDeps,
  backup: DecodedBackup,
  target: RestoreTarget,
): SlicedWork<RestorePlan> {
  const { restored } = backup;
  const ended = findEndedInvitations([store, restored], clock.wallMs());
  yield* dropInvitations(restored);
  const later = machines && (yield* addLaterMachines(machines, backup, target));

  const { token: secret = "", hasSetupRecord } = target;
  const call = { secret, hasSetupRecord, initialSecret: initialManagement?.() };
  const warnings =
    machines === undefined || access === undefined ? [] : yield* closeBootstrap(machines, restored, call);

  const cluster = { store, lastIndex: consensus.status().lastIndex };
  const plan: RestorePlan = {
    ...planIndex(cluster, backup, target),
    absent: later?.absent ?? [],
    warnings: [...warnings, ...ended],
    *revise() {
      if (machines === undefined || later === undefined) return undefined;
      if ((yield* machineTokensVersion(machines)) === later.version) return undefined;

      yield* dropLaterMachines(restored, later);
      return { ...plan, absent: (yield* addLaterMachines(machines, backup, target)).absent };
    },
  };
  return plan;
}
