/** The exceptions of `blocking-calls.ts`. */

/** Our own functions that block, and count like a synchronous call of `node:fs`. */
export const blockingHelpers: readonly string[] = [
  "fileConfigReader",
  "hasPeersFile",
  "inspectSpecialFile",
  "isSpecialFile",
  "knownVotersOf",
  "liveOwnerPid",
  "openTempDirectory",
  "readEndMarker",
  "readKnownVoters",
  "readOwnFileNow",
  "readOptionalText",
  "readTextOrEmpty",
  "readTlsFiles",
  "readTlsMaterial",
  "syncPathNow",
];

interface BlockingException {
  readonly reason: string;
  /** Function names by path below `src`. */
  readonly functions: Readonly<Record<string, readonly string[]>>;
}

export const blockingExceptions: readonly BlockingException[] = [
  {
    reason: "Runs only before the agent serves, or after it has stopped.",
    functions: {
      "main/dev-cluster.ts": ["runTrialCluster"],
      "main/joining/init.ts": ["converge"],
      "main/joining/local-agent.ts": ["isAgentRunning"],
      "main/joining/machine.ts": ["inspectMachine"],
      "main/joining/membership.ts": ["checkMembership"],
      "main/joining/settings.ts": ["stat"],
      "main/joining/survivors.ts": ["rememberedServers"],
      "main/server/consensus.ts": ["startRaft"],
      "main/server/bootstrap/former-cluster.ts": ["knownVotersOf", "bootstrapAfterFormerCluster"],
      "main/server/raft-stores.ts": ["withRepairedStores"],
      "main/server/server-core.ts": ["awaitServers"],
      "main/server/storage-watch.ts": ["watchStorage"],
      "runtime/audit/audit-file.ts": ["constructor"],
      "runtime/cli/output-target.ts": ["inspect"],
      "runtime/data/data-dir.ts": [
        "claimDataDir",
        "readOwner",
        "recoverNodeId",
        "readIfExists",
        "writeSmallFile",
        "isPidFileInUse",
        "writePidFile",
        "tryRemove",
      ],
      "runtime/data/data-format.ts": ["checkDataFormat"],
      "runtime/data/lock-owner.ts": ["liveOwnerPid", "mayOwn", "textOf"],
      "runtime/etcd/marker.ts": ["refuseEtcdMarker", "find", "readLogId"],
      "runtime/host/id.ts": ["firstLine"],
      "runtime/host/runtime-settings.ts": ["restartWithRuntimeSettings", "hasInheritedFiles"],
      "runtime/host/time-zone.ts": ["the module"],
      "runtime/logging/log-file.ts": ["constructor", "#writeNow", "resolveFile", "createFile"],
      "runtime/net/listen-target.ts": ["removeStaleSocket"],
      "runtime/net/socket-owner.ts": ["setOwner", "userIdOf"],
      "runtime/raft-store/dir-lock.ts": ["lockFile", "release"],
      "runtime/raft-store/end-marker.ts": ["readEndMarker", "constructor", "close"],
      "runtime/raft-store/foreign-log.ts": ["refuseForeignLog"],
      "runtime/raft-store/known-voters.ts": ["readKnownVoters", "requireLog"],
      "runtime/raft-store/log-folder.ts": ["list", "open"],
      "runtime/raft-store/log-store.ts": ["openOnDisk"],
      "runtime/raft-store/lost-writes.ts": ["openCommitMarker"],
      "runtime/raft-store/peers-file.ts": ["hasPeersFile", "openPeersFile", "readPlan", "read", "remove"],
      "runtime/raft-store/rejoin-age.ts": ["readMetadata", "recordNow"],
      "runtime/raft-store/set-aside.ts": ["lastSetAside"],
      "runtime/ui/folder.ts": ["folderFiles"],
      "runtime/windows/file-lock.ts": ["deniesWriters"],
    },
  },
  {
    reason: "Blocks only at the start. A running agent passes files that it has read on the thread pool.",
    functions: {
      "main/certificates/check-certificates.ts": ["read"],
      "main/certificates/own-certificates.ts": ["read"],
      "main/config-host.ts": ["configHost"],
      "main/external-checks.ts": ["prepareReload"],
      "runtime/etcd/channel.ts": ["etcdTlsLoader"],
      "runtime/tls/agent-tls.ts": ["prepareReload", "prepare"],
      "runtime/tls/listener-tls.ts": ["readListenerTlsFiles"],
    },
  },
  {
    reason: "Implements one of `blockingHelpers`, whose callers are listed.",
    functions: {
      "runtime/tls/material.ts": ["readTlsMaterial"],
      "runtime/data/config-reader.ts": ["the module", "stat", "bytes"],
      "runtime/data/own-file.ts": ["readOwnFileNow"],
      "runtime/data/scratch-folder.ts": ["openTempDirectory", "Symbol.dispose"],
      "runtime/data/special-file.ts": ["isSpecialFile", "inspectSpecialFile", "realFolder"],
      "runtime/data/sync.ts": ["syncPathNow"],
      "runtime/host/read-text.ts": ["readTextOrEmpty", "readOptionalText"],
      "runtime/tls/options.ts": ["readTlsFiles"],
    },
  },
  {
    reason: "Runs in a command other than `agent`.",
    functions: {
      "main/server/salvage.ts": ["planSalvage"],
      "main/server/stopped-server.ts": ["withRaftCopy", "pendingRecovery"],
      "main/snapshot-tools.ts": ["the module"],
      "runtime/cli/child-process.ts": ["canRelayStderr"],
      "runtime/cli/host.ts": ["rename", "programPath"],
      "runtime/raft-store/stopped-server.ts": [
        "lockStoppedServer",
        "lockLog",
        "readIfPresent",
        "backUpDirectory",
        "copyStores",
        "replaceLog",
        "restoreSetAside",
        "writeForServer",
        "settle",
      ],
    },
  },
  {
    reason: "Touches no volume: only /proc, /sys, a pipe or a socket.",
    functions: {
      "runtime/cli/output-target.ts": ["writeUnlessFull", "pipeWriter"],
      "runtime/host/cores.ts": ["usableCores"],
      "runtime/host/memory-limit.ts": ["memoryLimitBytes"],
      "runtime/host/process-memory.ts": ["usedBytes"],
      "runtime/host/network.ts": ["sysfs", "defaultInterface", "isExpiring"],
      "runtime/process/pid-scope.ts": ["pidScope", "pidNamespace"],
      "runtime/host/program-pages.ts": ["releaseProgramPages"],
      "runtime/host/signals.ts": ["signalMask"],
      "runtime/host/system-facts.ts": ["readProcNumber", "openDescriptors"],
      "runtime/http/listener.ts": ["#accept"],
      "runtime/http/threads/http-thread.ts": ["#releaseSockets"],
      "runtime/http/threads/pool.ts": ["adopt"],
      "runtime/process/pipe.ts": ["openEnds", "release", "writePipe"],
      "runtime/process/process-table.ts": ["listProcesses", "readProcFile"],
      "runtime/process/start-process.ts": ["closeAll"],
      "runtime/raft-store/rejoin-age.ts": ["bootTime"],
    },
  },
  {
    reason: "Reads a file of the operating system: /etc/services for a named port, and CA bundles.",
    functions: {
      "runtime/outbound/dial.ts": ["portOf"],
      "runtime/envoy/system-roots.ts": ["readBundle"],
      "runtime/tls/system-authorities.ts": ["readCertificates", "listFolder", "requireDescriptors"],
    },
  },
  {
    reason: "Reads the program's own code, for which an executable's page fault blocks as well.",
    functions: { "runtime/program/chunk-archive.ts": ["holdChunks", "readAt"] },
  },
  {
    reason: "Belongs to the start of a program, for whose file the runtime's `spawn` blocks anyway.",
    functions: {
      "runtime/process/process-table.ts": ["listWithPs"],
      "runtime/process/start-error.ts": ["isExecutableFile", "diagnose", "readHead"],
    },
  },
  {
    reason:
      "Log read: the Raft core is synchronous. Recent entries come from memory, and a scrub's from the page cache.",
    functions: { "runtime/raft-store/log-folder.ts": ["read"] },
  },
  {
    reason: "Inline write: an only voter saves the trip to the thread pool while its disk is fast.",
    functions: {
      "runtime/data/sync.ts": ["finishWriteNow"],
      "runtime/raft-store/end-marker.ts": ["#writeNow"],
      "runtime/raft-store/log-folder.ts": ["writeNow"],
    },
  },
  {
    reason:
      "Follows a call on the thread pool that the volume has just answered, in a scrub, checkpoint or repair.",
    functions: { "runtime/raft-store/log-folder.ts": ["isPresent", "sizeOf", "close"] },
  },
];
