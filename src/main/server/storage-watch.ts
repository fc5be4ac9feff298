/** Records a server's fellow voters, maintains its disk reserve, and reports a repair of its log. */
import { every } from "../../lib/async/pause.ts";
import { messageOf } from "../../lib/errors.ts";
import { readKnownVoters, writeKnownVoters } from "../../runtime/raft-store/known-voters.ts";
import type { Engine, ServerDeps } from "./server-deps.ts";

const intervalMs = 1_000;

/** Watches until disposed. */
export function watchStorage(
  dataDir: string,
  { nodeId, clock, log, metrics }: Pick<ServerDeps, "nodeId" | "clock" | "log" | "metrics">,
  consensus: Pick<Engine, "reserve" | "status" | "onLeadership">,
): AsyncDisposable {
  let recorded = readKnownVoters(dataDir)?.join();
  let writing: Promise<void> | undefined;
  let hasFailed = false;

  /** Neither a new server's first log nor the salvaged log of an only voter waits for a repair. */
  let isRepairing = (recorded ?? "") !== "" && consensus.status().repairFromIndex !== undefined;
  if (isRepairing) {
    log.warn("this server has lost all or part of its log, and withholds its vote until it has caught up");
  }

  const record = async (voters: readonly string[]): Promise<void> => {
    try {
      await writeKnownVoters(dataDir, voters);
      recorded = voters.join();
    } catch (error) {
      if (!hasFailed) log.error("failed to record the known voters", { error: messageOf(error) });
      hasFailed = true;
    }
    writing = undefined;
  };

  const check = (): void => {
    const { servers, repairFromIndex, damage, lastIndex, isDiskShort, diskProblem } = consensus.status();
    if (isRepairing && repairFromIndex === undefined) {
      isRepairing = false;
      log.info("the log is complete again: this server votes", { index: lastIndex });
    }

    metrics.gauge("raft.storage.repairing", isRepairing || damage?.isRepaired === false ? 1 : 0);
    metrics.gauge("raft.storage.short", isDiskShort === true || diskProblem === "full" ? 1 : 0);

    const voters = servers.filter(({ id, voter }) => voter && id !== nodeId).map(({ address }) => address);
    if (servers.length > 0 && voters.join() !== recorded) writing ??= record(voters);
  };

  const timer = every(clock, intervalMs, () => {
    void consensus.reserve?.tick();
    check();
  });
  const watching = consensus.onLeadership(check);

  return {
    [Symbol.asyncDispose]: async () => {
      timer[Symbol.dispose]();
      watching[Symbol.dispose]();
      check();
      await writing;
    },
  };
}
