/** Captures the state for a backup. It comes from memory, since a backup is the first step on a failing disk. */
import { pause } from "../../../lib/async/pause.ts";
import type { Clock } from "../../../lib/clock.ts";
import { messageOf } from "../../../lib/errors.ts";
import type { Log } from "../../../lib/log.ts";
import type { ConsensusSnapshot } from "../../../ports/consensus.ts";
import type { Driver } from "../driver.ts";
import { NothingToSnapshotError, RaftShutdownError } from "../refusal.ts";
import type { SnapshotMeta, SnapshotStore } from "../snapshot-store.ts";
import { toServers } from "../status/servers.ts";

/** A slower snapshot is stored in the background. */
const storeWaitMs = 5_000;

interface BackupDeps {
  readonly clock: Clock;
  readonly log: Log;
  readonly snapshots: SnapshotStore;
}

/** Also stores a snapshot if the disk allows it, and so compacts the log, as a backup does in Consul. */
export async function captureForBackup(deps: BackupDeps, driver: Driver): Promise<ConsensusSnapshot> {
  const [{ metadata, chunks }, stored] = await Promise.all([
    driver.applier.capture(),
    tryToStore(deps, driver),
  ]);

  const { index, term, configuration, configurationIndex } = metadata;
  const id = stored?.index === index ? stored.id : `${term}-${index}-${Math.floor(deps.clock.wallMs())}`;
  return { id, index, term, servers: toServers(configuration), configurationIndex, state: chunks };
}

async function tryToStore(
  { clock, log, snapshots }: BackupDeps,
  driver: Driver,
): Promise<SnapshotMeta | undefined> {
  const storing = storeVerified(snapshots, driver).catch((error: unknown) => {
    if (error instanceof NothingToSnapshotError || error instanceof RaftShutdownError) throw error;
    log.error("failed to take snapshot", { error: messageOf(error) });
    return undefined;
  });

  const done = new AbortController();
  try {
    return await Promise.race([storing, pause(clock, storeWaitMs, done.signal).then(() => undefined)]);
  } finally {
    done.abort();
  }
}

/** The snapshot may be an earlier one at the same index. Reading it reports any damage, which starts its repair. */
async function storeVerified(snapshots: SnapshotStore, driver: Driver): Promise<SnapshotMeta> {
  const meta = await driver.snapshotter.take();
  await using stored = await snapshots.open(meta);
  for await (const chunk of stored?.chunks ?? []) void chunk;
  return meta;
}
