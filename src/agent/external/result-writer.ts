/** Writes the results of external checks in batched transactions. */
import { isDenial } from "../../domain/errors/match.ts";
import { messageOf } from "../../lib/errors.ts";
import { checkKey } from "../../wire/external/assignment.ts";
import { txnApply } from "../../wire/rpc/methods.ts";
import { TxnRequest, type TxnOp, type TxnResponse } from "../../wire/txn/structs.ts";
import type { CheckTask } from "./check-task.ts";
import { requestFields, type MonitorDeps } from "./deps.ts";
import type { AgentCause } from "../../domain/removal-causes.ts";

/** Checks per transaction. */
const batchMax = 64;

interface Write {
  readonly task: CheckTask;
  readonly ops: readonly TxnOp[];
}

export class ResultWriter {
  readonly #deps: MonitorDeps;
  /** Tasks whose last write the token did not allow. */
  readonly denied = new WeakSet<CheckTask>();

  constructor(deps: MonitorDeps) {
    this.#deps = deps;
  }

  /** Writes all due results. `fence` fails a transaction once other monitors have taken over. Never rejects. */
  async flush(tasks: readonly CheckTask[], fence: TxnOp): Promise<void> {
    const queue = tasks.map((task) => ({ task, ops: task.pendingOps() })).filter(({ ops }) => ops.length > 0);
    try {
      while (queue.length > 0) queue.unshift(...(await this.#send(queue.splice(0, batchMax), fence)));
    } catch (error) {
      this.#deps.log.warn("failed to write the results of external checks", { error: messageOf(error) });
      // An agent that cannot reach the servers may not have reached the services either.
      for (const task of tasks) task.discard();
    }
  }

  /** Returns the writes that were rolled back because of others. */
  async #send(batch: readonly Write[], fence: TxnOp): Promise<readonly Write[]> {
    const { rpc, log, metrics } = this.#deps;
    const Ops = [...batch.flatMap(({ ops }) => ops), fence];
    const hasRemoval = Ops.some(({ Node, Service }) => Node !== null || Service !== null);
    const Cause: AgentCause | undefined = hasRemoval ? "critical" : undefined;
    const reply = await rpc.call(txnApply, TxnRequest.make({ ...requestFields(this.#deps), Ops, Cause }));
    const errors = reply.Errors ?? [];
    if (errors.length === 0) {
      metrics.count("external_checks.written", batch.length);
      this.#committed(batch, reply);
      return [];
    }
    const owners = batch.flatMap(({ task, ops }) => ops.map(() => task));
    const failed = new Set<CheckTask>();
    for (const { OpIndex, What } of errors) {
      const task = owners[OpIndex];
      if (task === undefined) throw new Error(What);
      const about = { node: task.check.Node, check: task.check.CheckID, error: What };
      log[isDenial(What) && !this.denied.has(task) ? "warn" : "debug"]("external check not updated", about);
      if (isDenial(What)) this.denied.add(task);
      task.discard();
      failed.add(task);
    }
    return batch.filter(({ task }) => !failed.has(task));
  }

  #committed(batch: readonly Write[], { Results }: TxnResponse): void {
    const { log } = this.#deps;
    const rows = new Map(
      (Results ?? []).flatMap(({ Check }) => (Check === null ? [] : [[checkKey(Check), Check]])),
    );
    for (const { task, ops } of batch) {
      const before = task.check;
      const row = rows.get(checkKey(before)) ?? before;
      const about = { node: row.Node, check: row.CheckID };
      this.denied.delete(task);
      task.written(row);
      if (row.Status !== before.Status) {
        const error = task.failure;
        log.info(`external check is now ${row.Status}`, error === undefined ? about : { ...about, error });
      }
      if (ops.length === 1) continue;
      task.discard();
      log.info(
        `deregistered the ${row.ServiceID === "" ? "node" : "service"} of a critical external check`,
        about,
      );
    }
  }
}
