/** Gives the snapshot commands what the CLI cannot import: the state machine, object stores and the agent's logger. */
import { openRemoteStore } from "../agent/clouds/storage/remote-store.ts";
import type { SnapshotTools } from "../cli/snapshot-tools.ts";
import { joinBytes } from "../lib/bytes/join-bytes.ts";
import { systemClock } from "../runtime/clock.ts";
import { backupFolder } from "../runtime/data/backup-folder.ts";
import { fileConfigReader } from "../runtime/data/config-reader.ts";
import { openSyslog } from "../runtime/logging/syslog.ts";
import { LogHub, renderText } from "../runtime/logging/text-log.ts";
import { storageHost } from "../runtime/net/cloud-host.ts";
import { StateStore } from "../state/store/store.ts";
import { stateMachine } from "../fsm/state-machine.ts";

export const snapshotTools: SnapshotTools = {
  load: (state) => {
    const machine = stateMachine(new StateStore());
    machine.restore(state);
    return { save: () => joinBytes([...machine.snapshot()]) };
  },
  openStore: (destination, deps) =>
    destination.kind === "local_storage"
      ? backupFolder(destination.path)
      : openRemoteStore(destination, storageHost({ ...deps, clock: systemClock })),
  openLog: async ({ level, syslogFacility }, write) => {
    const hub = new LogHub(systemClock);
    hub.subscribe(level, (record) => write(renderText(record)));
    const log = hub.logger("snapshot");
    if (syslogFacility === undefined) return log;
    // The socket stays open until the process ends.
    const syslog = await openSyslog(syslogFacility);
    for (const warning of syslog.warnings) log.warn(warning);
    hub.subscribe(level, (record) => syslog.write(record));
    return log;
  },
  configReader: fileConfigReader,
};
