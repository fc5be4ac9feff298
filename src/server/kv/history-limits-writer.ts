/**
 * Logs the limits of the key history. Each command holds all rules, so a change builds on the last proposal, which the
 * state may not show yet.
 */
import * as codes from "../../domain/errors/codes.ts";
import { propose, type GatedConsensus } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { messageOf } from "../../lib/errors.ts";
import type { Log } from "../../lib/log.ts";
import {
  HistoryLimits,
  historyLimitsKey,
  historyLimitsProblem,
  listsChanges,
} from "../../state/kv/history-limits.ts";
import { kvHistoryLog } from "../../state/kv/tables.ts";
import { namespaceScopes } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import { features } from "../../wire/gossip/features.ts";
import { KeyHistoryLimits, type KeyHistoryRule } from "../../wire/kv/history.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";

interface Leader {
  readonly server: { readonly consensus: GatedConsensus; readonly log: Log };
  readonly scope: Scope;
}

export class HistoryLimitsWriter {
  #proposed: HistoryLimits | undefined;

  /** Replaces all limits. Rejects with `RpcError` if they are invalid, or need a newer server. */
  async replace(leader: Leader, given: KeyHistoryLimits): Promise<void> {
    checkLimits(given);
    await this.#change(leader, new HistoryLimits(given));
  }

  /** Adds or replaces one rule. One that only lists changes erases its values. Rejects like `replace`. */
  async merge(leader: Leader, rule: KeyHistoryRule): Promise<void> {
    const limits = this.#latest(leader).with(rule);
    checkLimits(limits.toStruct());
    await this.#change(leader, limits, listsChanges(rule) ? rule : null);
  }

  /**
   * Proposes the default rule if it is missing and all peers support it. A command that is proposed next follows it in
   * the log, so a write need not wait. Returns `undefined` if there is nothing to do. Never rejects.
   */
  complete(leader: Leader): Promise<void> | undefined {
    const limits = this.#latest(leader);
    if (limits.isComplete || !mayStartListing(leader)) return undefined;
    return this.#store(leader, limits.completed(), null).catch((error: unknown) => {
      leader.server.log.warn("failed to store the default rule of the key history", {
        error: messageOf(error),
      });
    });
  }

  #latest({ scope }: Leader): HistoryLimits {
    return this.#proposed ?? kvHistoryLog.read(scope.cluster).limits;
  }

  #change(leader: Leader, limits: HistoryLimits, erased: KeyHistoryRule | null = null): Promise<void> {
    const mayList = this.#latest(leader).isListing || mayStartListing(leader);
    if (limits.isListing && !mayList) leader.server.consensus.gate.require(features.bareChanges);
    return this.#store(leader, mayList ? limits.completed() : limits, erased);
  }

  async #store({ server }: Leader, limits: HistoryLimits, erased: KeyHistoryRule | null): Promise<void> {
    const Entry = SystemMetadataEntry.make({
      Key: historyLimitsKey,
      Value: KeyHistoryLimits.json(limits.toStored()),
    });
    const request = SystemMetadataRequest.make({
      Op: "upsert",
      Entry,
      ErasesRule: erased && { Prefix: erased.Prefix },
    });

    this.#proposed = limits;
    try {
      await propose(server.consensus, systemMetadataCommand, request);
    } finally {
      if (this.#proposed === limits) this.#proposed = undefined;
    }
  }
}

function checkLimits(limits: KeyHistoryLimits): void {
  const problem = historyLimitsProblem(limits);
  if (problem !== undefined) throw new RpcError(`${codes.invalidLimits.text}: ${problem}`);
}

/** An earlier release reads the rule as "off", and drops its history. An unknown peer matters only if one exists. */
function mayStartListing({ server: { consensus }, scope }: Leader): boolean {
  if (consensus.gate.findOlder(features.bareChanges) !== undefined) return false;
  return (
    consensus.gate.has(features.bareChanges) ||
    namespaceScopes(scope).every((one) => kvHistoryLog.read(one).length === 0)
  );
}
