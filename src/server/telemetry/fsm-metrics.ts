/** FSM wrapper that times each command, using Consul's metric names. */
import { commandType, ignoreUnknownTypeFlag } from "../../fsm/command.ts";
import { aclWrites } from "../../fsm/acl/acl-writes.ts";
import * as peering from "../../fsm/peering/peering-commands.ts";
import { type StateMachine, onCommandEnd } from "../../ports/consensus.ts";
import type { Meter, MetricLabel } from "../../lib/metrics.ts";

/** Timers by command type. Without an `operation`, the label is the command's `Op`. */
const timers = new Map<number, { readonly name: string; readonly operation?: string }>([
  [commandType.register, { name: "fsm.register" }],
  [commandType.deregister, { name: "fsm.deregister" }],
  [commandType.kvs, { name: "fsm.kvs" }],
  [commandType.session, { name: "fsm.session" }],
  [commandType.tombstone, { name: "fsm.tombstone" }],
  [commandType.coordinateBatch, { name: "fsm.coordinate.batch-update" }],
  [commandType.preparedQuery, { name: "fsm.prepared-query" }],
  [commandType.txn, { name: "fsm.txn" }],
  [commandType.autopilot, { name: "fsm.autopilot" }],
  [commandType.systemMetadata, { name: "fsm.system_metadata" }],
  [commandType.intention, { name: "fsm.intention" }],
  [commandType.ca, { name: "fsm.ca" }],
  [commandType.caLeaf, { name: "fsm.ca.leaf" }],
  [aclWrites.bootstrap.type, { name: "fsm.acl.token", operation: "bootstrap" }],
  [aclWrites.setTokens.type, { name: "fsm.acl.token", operation: "upsert" }],
  [aclWrites.deleteTokens.type, { name: "fsm.acl.token", operation: "delete" }],
  [aclWrites.setPolicies.type, { name: "fsm.acl.policy", operation: "upsert" }],
  [aclWrites.deletePolicies.type, { name: "fsm.acl.policy", operation: "delete" }],
  [aclWrites.setRoles.type, { name: "fsm.acl.role", operation: "upsert" }],
  [aclWrites.deleteRoles.type, { name: "fsm.acl.role", operation: "delete" }],
  [aclWrites.setBindingRules.type, { name: "fsm.acl.bindingrule", operation: "upsert" }],
  [aclWrites.deleteBindingRules.type, { name: "fsm.acl.bindingrule", operation: "delete" }],
  [aclWrites.setAuthMethods.type, { name: "fsm.acl.authmethod", operation: "upsert" }],
  [aclWrites.deleteAuthMethods.type, { name: "fsm.acl.authmethod", operation: "delete" }],
  [peering.peeringWrite.type, { name: "fsm.peering", operation: "write" }],
  [peering.peeringDelete.type, { name: "fsm.peering", operation: "delete" }],
  [peering.peeringTerminate.type, { name: "fsm.peering", operation: "terminate" }],
  [peering.trustBundleWrite.type, { name: "fsm.peering_trust_bundle", operation: "write" }],
  [peering.trustBundleDelete.type, { name: "fsm.peering_trust_bundle", operation: "delete" }],
  [peering.peeringSecretsWrite.type, { name: "fsm.peering_secrets", operation: "write" }],
]);

/** Entries replayed after a restart are decoded later, so they get no `op` label. */
function operationOf(decoded: unknown): unknown {
  return (decoded as { readonly Op?: unknown } | null | undefined)?.Op;
}

export function instrumentFsm(machine: StateMachine, { clock, metrics }: Meter): StateMachine {
  const byOperation = new Map<string, readonly MetricLabel[]>();
  const labelsOf = (operation: unknown): readonly MetricLabel[] | undefined => {
    if (typeof operation !== "string" || operation === "") return undefined;
    let labels = byOperation.get(operation);
    if (labels === undefined) {
      labels = [{ name: "op", value: operation }];
      byOperation.set(operation, labels);
    }
    return labels;
  };

  return {
    apply: (index, command, decoded) => {
      const startMs = clock.monotonicMs();
      return onCommandEnd(machine.apply(index, command, decoded), () => {
        const tookMs = clock.monotonicMs() - startMs;
        metrics.timer("raft.fsm.apply", tookMs);
        const timer = timers.get((command[0] ?? 0) & ~ignoreUnknownTypeFlag);
        if (timer !== undefined) {
          metrics.timer(timer.name, tookMs, labelsOf(timer.operation ?? operationOf(decoded)));
        }
      });
    },
    decode: (command) => machine.decode(command),
    snapshot: () => machine.snapshot(),
    load: () => {
      const startMs = clock.monotonicMs();
      const loader = machine.load();
      return {
        write: (chunk) => loader.write(chunk),
        *end(check) {
          const loaded = yield* loader.end(check);
          const tookMs = clock.monotonicMs() - startMs;
          metrics.timer("raft.fsm.restore", tookMs);
          metrics.gauge("raft.fsm.lastRestoreDuration", tookMs);
          return loaded;
        },
      };
    },
  };
}
