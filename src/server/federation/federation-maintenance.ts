/**
 * Maintains federation states. Each leader writes its datacenter's mesh gateways to the primary and replicates all
 * states from it.
 *
 * Source: Consul's leader_federation_state_ae.go and federation_state_replication.go.
 */
import { readFederationStates } from "../../state/mesh/federation-states.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import { pause } from "../../lib/async/pause.ts";
import { serviceDump } from "../../state/catalog/dumps.ts";
import { federationStateApply, federationStateList } from "../../wire/rpc/federation-state-methods.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { list } from "../../wire/schema/collections.ts";
import { CheckServiceNode } from "../../wire/structs/catalog.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { FederationState } from "../../wire/structs/federation-state.ts";
import type { RootContext } from "../context.ts";
import { RoundGauges, runReplicationLoop, type Round } from "../leader/replication-loop.ts";
import { leaderController } from "../leader/controller.ts";
import { LeaderRoutine } from "../leader/leader-routine.ts";
import { proposeFederationState } from "../../fsm/federation/federation-commands.ts";

export interface FederationDeps {
  readonly context: RootContext;
  readonly log: Log;
  /** The agent's token for the primary datacenter. */
  token(): string;
  /** Notified after each attempt to reach the primary datacenter. */
  readonly observer?: { recordPrimaryContact?(isReached: boolean): void } | undefined;
}

/** Interval at which the primary prunes the states of removed datacenters. */
const pruningMs = 3_600_000;
const gateways = list(CheckServiceNode);

export function federationRoutines(deps: FederationDeps): readonly LeaderRoutine[] {
  const { primary } = deps.context;
  return [ownGateways(deps), primary === undefined ? pruning(deps) : copy(deps, primary)];
}

/** With ACLs enabled, the primary rejects requests without a token. */
function hasPrimaryAccess({ context, token }: FederationDeps): boolean {
  return context.access === undefined || token() !== "";
}

function ownGateways(deps: FederationDeps): LeaderRoutine {
  const { context, log } = deps;
  const { clock, consensus, primary, settings } = context;
  const { datacenter: Datacenter, primaryDatacenter } = settings;
  return leaderController(context, {
    settle: async (scope, signal) => {
      const MeshGateways = serviceDump(scope, { kind: "mesh-gateway" });
      const before = readFederationStates(scope).value.find((state) => state.Datacenter === Datacenter);
      if (before !== undefined && areSame(before.MeshGateways, MeshGateways)) return;
      const UpdatedAt = clock.wallMs();
      const State = FederationState.make({ Datacenter, MeshGateways, UpdatedAt });
      const change = { Op: "upsert", State };
      if (primary === undefined) return proposeFederationState(consensus, change);
      if (!hasPrimaryAccess(deps)) return;
      const request = { ...change, Datacenter: primaryDatacenter, Token: deps.token() };
      await primary.call(federationStateApply, request, signal);
    },
    failed: (error) =>
      log.warn("failed to publish changed mesh gateways to other datacenters", { error: messageOf(error) }),
  });
}

/** Compares gateway lists by their encoding. */
function areSame(one: FederationState["MeshGateways"], other: FederationState["MeshGateways"]): boolean {
  return Buffer.compare(encodeMsgpack(gateways, one), encodeMsgpack(gateways, other)) === 0;
}

function copy(deps: FederationDeps, primary: Rpc): LeaderRoutine {
  const { context, log } = deps;
  const { clock, consensus, settings, store } = context;
  const gauges = new RoundGauges(context.metrics, "federation-state");

  const round = async ({ seenIndex: MinQueryIndex, signal }: Round): Promise<number> => {
    if (!hasPrimaryAccess(deps)) return MinQueryIndex;
    const query = { Datacenter: settings.primaryDatacenter, AllowStale: true, Token: deps.token() };
    const request = DCSpecificRequest.make({ ...query, MinQueryIndex });
    const { States, Index } = await primary.call(federationStateList, request, signal);
    deps.observer?.recordPrimaryContact?.(true);

    const byName = (states: readonly FederationState[]): ReadonlyMap<string, FederationState> =>
      new Map(states.map((state) => [state.Datacenter, state]));
    const there = byName(States ?? []);
    const local = byName(readFederationStates(store).value);
    const gone = [...local.values()].filter(({ Datacenter }) => !there.has(Datacenter));
    // A restored snapshot may have other gateways at the same index.
    const other = [...there.values()].filter(({ Datacenter, ModifyIndex, MeshGateways }) => {
      const present = local.get(Datacenter);
      return present?.PrimaryModifyIndex !== ModifyIndex || !areSame(present.MeshGateways, MeshGateways);
    });
    const changes = [
      ...gone.map((State) => ({ Op: "delete", State })),
      ...other.map((State) => ({ Op: "upsert", State: { ...State, PrimaryModifyIndex: State.ModifyIndex } })),
    ];

    for (const change of changes) {
      if (signal.aborted) break;
      await proposeFederationState(consensus, change);
    }
    gauges.report(Index);
    return Index;
  };

  const failed = (error: unknown): void => {
    gauges.report("failed");
    deps.observer?.recordPrimaryContact?.(false);
    log.warn("failed to replicate mesh gateways of other datacenters, will retry", {
      error: messageOf(error),
    });
  };

  return new LeaderRoutine((signal) => runReplicationLoop({ clock, gauges, round, failed }, signal));
}

function pruning({ context, log }: FederationDeps): LeaderRoutine {
  const { clock, consensus, otherDatacenters, settings, store } = context;
  return new LeaderRoutine(async (signal) => {
    for (;;) {
      await pause(clock, pruningMs, signal);
      if (signal.aborted) return;
      try {
        for (const State of readFederationStates(store).value) {
          // A datacenter may have returned during the previous deletion.
          const known = new Set([settings.datacenter, ...(otherDatacenters?.byDistance() ?? [])]);
          if (known.has(State.Datacenter)) continue;
          log.info("pruning stale federation state", { datacenter: State.Datacenter });
          await proposeFederationState(consensus, { Op: "delete", State });
        }
      } catch (error) {
        log.warn("error pruning stale federation states", { error: messageOf(error) });
      }
    }
  });
}
