/** One torture run: starts servers and clients, injects faults, waits for recovery and reads every key. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { seededRng } from "../../src/lib/rng.ts";
import { loopbackNetwork, namespaceNetwork, type TestNetwork } from "../harness/test-network.ts";
import { ExternalServices, monitorSettings } from "./external-services.ts";
import { etcdFlags, etcdMemberCount, startMembers } from "./etcd-faults.ts";
import { DefaultTiming } from "./default-timing.ts";
import { findDisagreement } from "./agreement.ts";
import { startBackups, type BackupVerdict } from "./backups.ts";
import { injectFaults, faultMissing, type FaultName } from "./faults.ts";
import type { History, ReadMode } from "../../sim/histories/history.ts";
import { judgeHealth } from "../../sim/histories/health-clients.ts";
import { startHealthClients } from "./health.ts";
import { Recorder } from "./recorder.ts";
import { Servers } from "./servers.ts";
import { isStorageFault, StorageFaults, storageSettings } from "./storage-faults.ts";
import { startUsers } from "./users.ts";
import { registerLockNode, startWorkload } from "./workload.ts";
import { judgeCoordination, type CoordinationVerdict } from "../../sim/histories/coordination.ts";
import { startCoordinationClients } from "./coordination.ts";

const clientCount = 9;
const lockClientCount = 3;
/** About one election: a client that waits longer observes less. */
const operationTimeoutMs = 2_000;

export interface RunOptions {
  readonly seconds: number;
  /** Ends the run early after this many faults. */
  readonly rounds: number;
  readonly seed: number;
  readonly servers: number;
  /** Adds users whose permissions are granted and revoked. */
  readonly hasAcls: boolean;
  /** See `ServersOptions.hasZones`. */
  readonly hasZones?: boolean;
  /** Adds the workload of `external-services.ts`. A violation counts as a failed recovery. */
  readonly hasLeases?: boolean;
  /** Adds flapping checks, and judges their history and the minimum healthy share. */
  readonly hasHealth?: boolean;
  /** Adds fair locks, a work queue and a counter. */
  readonly hasCoordination?: boolean;
  /** Sends part of the KV workload through a client agent, and so through its retained responses. */
  readonly hasClientAgent?: boolean;
  /** Keeps the log in three etcd members. */
  readonly hasEtcd?: boolean;
  /** Runs the snapshot agents of `backups.ts`. */
  readonly hasBackups?: boolean;
  /** Omits `raft_multiplier`, as the fault `failover` requires. */
  readonly hasDefaultTiming: boolean;
  readonly faults: readonly FaultName[];
  /** Another executable that accepts Consul's command line. */
  readonly program: string | undefined;
  /** See `ServersOptions`. */
  readonly otherBuild?: string | undefined;
  /** Directory for the history; created if missing. */
  readonly folder: string;
  readonly say: (line: string) => void;
  /** Stops the run early. The history so far is still checked. */
  readonly signal: AbortSignal;
}

export interface RunOutcome {
  readonly history: History;
  readonly path: string;
  /** Responses that contradicted a user's permissions, and the number checked. */
  readonly rights: { readonly violations: readonly string[]; readonly useCount: number };
  /** Present with `hasHealth`. */
  readonly health: ReturnType<typeof judgeHealth> | undefined;
  readonly coordination: CoordinationVerdict | undefined;
  readonly backups: BackupVerdict | undefined;
  /** Present with storage faults: their number, and that of detections and repairs. */
  readonly storage: Readonly<Record<string, number>> | undefined;
  /** Present with the fault `failover`. */
  readonly failovers:
    | { readonly failures: readonly string[]; readonly counts: Readonly<Record<string, number>> }
    | undefined;
  /** See `Servers.crashes`. */
  readonly crashes: readonly string[];
  /** Reason why the servers did not recover after the faults; `undefined` if they did. */
  readonly notRecovered: string | undefined;
}

/** Runs the test and records its history. Rejects if the servers fail to start. */
export async function torture(options: RunOptions): Promise<RunOutcome> {
  const { seed, say, signal, program = "proconsul" } = options;
  const names = availableFaults(options);
  mkdirSync(options.folder, { recursive: true });
  const path = join(options.folder, "history.jsonl");

  const network = openNetwork(options, names);
  await using etcd = options.hasEtcd === true ? await startMembers(network, options.servers) : undefined;
  await using servers = createServers(options, { names, network, etcd });
  for (const number of servers.numbers()) servers.start(number);
  const agent = options.hasClientAgent === true ? servers.startClientAgent(hostCountOf(options)) : undefined;
  await servers.ready();
  await registerLockNode(servers.endpoint(1));

  const run = { kind: "run", seed, servers: options.servers, faults: names, program } as const;
  using recorder = new Recorder(path, run, operationTimeoutMs);
  const rng = seededRng(seed);
  const timing = names.includes("failover") ? await startTiming(servers, options) : undefined;

  const workload = startWorkload({
    recorder,
    rng: rng.fork("workload"),
    clients: clientCount,
    lockClients: lockClientCount,
    endpoints: () => [...servers.numbers().map((one) => servers.endpoint(one)), ...(agent ? [agent()] : [])],
  });
  const users = options.hasAcls ? startUsers({ servers, recorder, rng: rng.fork("users") }) : undefined;
  using external = options.hasLeases === true ? await ExternalServices.start(servers) : undefined;
  const flapping = options.hasHealth === true ? startHealthClients(servers, rng.fork("health")) : undefined;
  const contenders =
    options.hasCoordination === true ? startCoordinationClients(servers, rng.fork("locks")) : undefined;
  await using backups = options.hasBackups === true ? startBackups(servers, options) : undefined;

  const storage = new StorageFaults(servers, rng.fork("storage"), say);
  let notRecovered: string | undefined;
  try {
    await backups?.awaitNext();
    const untilMs = performance.now() + options.seconds * 1_000;
    await injectFaults(
      { servers, etcd, timing, storage, recorder, rng: rng.fork("faults"), names, say },
      (count) => {
        return signal.aborted || performance.now() >= untilMs || count >= options.rounds;
      },
    );

    // Ctrl-C reaches the servers too, so none would recover.
    if (!signal.aborted && names.some(isStorageFault)) await storage.settle();
    if (!signal.aborted) await servers.ready();
    if (!signal.aborted) await external?.verify(say);
    if (!signal.aborted) await backups?.awaitNext();
  } catch (error) {
    notRecovered = String(error);
  } finally {
    await Promise.all([workload.stop(), users?.stop(), flapping?.stop()]);
    if (!signal.aborted) await contenders?.stop().catch((error: unknown) => (notRecovered ??= String(error)));
  }

  // Another program may lack the check.
  if (!signal.aborted && options.program === undefined) notRecovered ??= await findDisagreement(servers);
  if (signal.aborted) say("ended early: no last look at the keys");
  else if (notRecovered === undefined) await readAllKeys(servers, recorder);
  else await servers.keepState(options.folder);
  const failures = signal.aborted || notRecovered !== undefined ? [] : await timing?.finish();
  servers.keepOutput(options.folder);

  const { operations, faults } = recorder;
  return {
    history: { run, operations, faults },
    path,
    rights: { violations: users?.judge(faults) ?? [], useCount: users?.useCount ?? 0 },
    health: flapping && judgeHealth(flapping.record),
    coordination: signal.aborted ? undefined : contenders && judgeCoordination(contenders.record),
    backups: await backups?.judge(operations),
    storage: names.some(isStorageFault) ? storage.counts() : undefined,
    failovers: timing && { failures: failures ?? [], counts: timing.counts },
    crashes: signal.aborted ? [] : servers.crashes(),
    notRecovered,
  };
}

function startTiming(servers: Servers, options: RunOptions): Promise<DefaultTiming> {
  const { seed, say, hasClientAgent } = options;
  const clientAgents = hasClientAgent === true ? [hostCountOf(options)] : [];
  return DefaultTiming.start({ servers, clientAgents, rng: seededRng(seed).fork("failovers"), say });
}

function availableFaults({ faults, servers, say }: RunOptions): readonly FaultName[] {
  return faults.filter((name) => {
    const why = faultMissing(name, servers);
    if (why !== undefined) say(`without ${name}: ${why}`);
    return why === undefined;
  });
}

/** Hosts are numbered in this order: servers, etcd members, the client agent. */
function hostCountOf({ servers, hasEtcd, hasClientAgent }: RunOptions): number {
  return servers + (hasEtcd === true ? etcdMemberCount : 0) + (hasClientAgent === true ? 1 : 0);
}

function openNetwork(options: RunOptions, faults: readonly FaultName[]): TestNetwork {
  const hostCount = hostCountOf(options);
  const isCut = faults.some((name) => name.endsWith("partition") || name === "failover");
  return isCut ? namespaceNetwork(hostCount) : loopbackNetwork(hostCount);
}

interface Runtime {
  readonly names: readonly FaultName[];
  readonly network: TestNetwork;
  readonly etcd: Awaited<ReturnType<typeof startMembers>> | undefined;
}

function createServers(options: RunOptions, { names, network, etcd }: Runtime): Servers {
  return new Servers({
    engineFlags: etcd && ((number) => etcdFlags(etcd, number)),
    count: options.servers,
    network,
    program: options.program,
    otherBuild: options.otherBuild,
    hasAcls: options.hasAcls,
    hasZones: options.hasZones === true,
    hasDefaultTiming: options.hasDefaultTiming,
    settings: [
      ...(options.hasLeases === true ? [monitorSettings(network)] : []),
      ...(names.some(isStorageFault) ? [storageSettings] : []),
    ],
    smallDisks: names.includes("disk") || names.includes("disks"),
    ownClocks: names.includes("clock"),
  });
}

/** Reads every key once more, spread over the servers, to expose lost acknowledged writes. */
async function readAllKeys(servers: Servers, recorder: Recorder): Promise<void> {
  const keys = [...new Set(recorder.operations.map(({ key }) => key))];
  for (const [at, key] of keys.entries()) {
    for (const mode of ["consistent", "default"] satisfies ReadMode[]) {
      const number = 1 + (at % servers.count);
      await recorder.operate(servers.endpoint(number), { client: 0, key, action: { kind: "get", mode } });
    }
  }
}
