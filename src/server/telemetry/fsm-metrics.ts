/** FSM wrapper that times each command, using Consul's metric names. */
import { commandType, ignoreUnknownTypeFlag } from "../../fsm/command.ts";
import type { Clock } from "../../lib/clock.ts";
import { type StateMachine, onCommandEnd } from "../../ports/consensus.ts";
import type { MetricLabel, Metrics } from "../../lib/metrics.ts";

const names: ReadonlyMap<number, string> = new Map([
  [commandType.register, "fsm.register"],
  [commandType.deregister, "fsm.deregister"],
  [commandType.kvs, "fsm.kvs"],
  [commandType.session, "fsm.session"],
  [commandType.tombstone, "fsm.tombstone"],
  [commandType.coordinateBatch, "fsm.coordinate.batch-update"],
  [commandType.preparedQuery, "fsm.prepared-query"],
  [commandType.txn, "fsm.txn"],
  [commandType.autopilot, "fsm.autopilot"],
  [commandType.systemMetadata, "fsm.system_metadata"],
]);

export interface MachineMeter {
  readonly clock: Clock;
  readonly metrics: Metrics;
}

export function instrumentFsm(machine: StateMachine, { clock, metrics }: MachineMeter): StateMachine {
  const byOperation = new Map<string, readonly MetricLabel[]>();
  const labelsOf = (decoded: unknown): readonly MetricLabel[] | undefined => {
    // Entries replayed after a restart are decoded later, so they get no `op` label.
    const operation: unknown =
      typeof decoded === "object" && decoded !== null ? Reflect.get(decoded, "Op") : undefined;
    if (typeof operation !== "string" || operation === "") return undefined;
    let labels = byOperation.get(operation);
    if (labels === undefined) byOperation.set(operation, (labels = [{ name: "op", value: operation }]));
    return labels;
  };
  return {
    apply: (index, command, decoded) => {
      const startMs = clock.monotonicMs();
      return onCommandEnd(machine.apply(index, command, decoded), () => {
        const tookMs = clock.monotonicMs() - startMs;
        metrics.timer("raft.fsm.apply", tookMs);
        const name = names.get((command[0] ?? 0) & ~ignoreUnknownTypeFlag);
        if (name !== undefined) metrics.timer(name, tookMs, labelsOf(decoded));
      });
    },
    decode: (command) => machine.decode(command),
    snapshot: () => machine.snapshot(),
    *prepare(state, check) {
      const startMs = clock.monotonicMs();
      const replace = yield* machine.prepare(state, check);
      metrics.timer("raft.fsm.restore", clock.monotonicMs() - startMs);
      return replace;
    },
  };
}
