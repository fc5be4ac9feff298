/** The run of `--porcupine on`: three servers and a client agent, with one fault in each of many short histories. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { must } from "../../../src/lib/assert.ts";
import { messageOf } from "../../../src/lib/errors.ts";
import { seededRng } from "../../../src/lib/rng.ts";
import { loopbackNetwork, namespaceNetwork } from "../../harness/test-network.ts";
import { findDisagreement } from "../agreement.ts";
import { DefaultTiming } from "../default-timing.ts";
import { faultMissing, injectFault, type FaultName } from "../faults.ts";
import { Servers } from "../servers.ts";
import { StorageFaults } from "../storage-faults.ts";
import { keepVersions } from "./commits.ts";
import { findCoverageGaps } from "./coverage.ts";
import { buildJudge, judgeFile, sumCounts, type Verdict } from "./judge.ts";
import { recordHistory } from "./record.ts";

const serverCount = 3;
const clientAgentHost = serverCount + 1;

export interface PorcupineOptions {
  readonly seed: number;
  readonly histories: number;
  readonly faults: readonly FaultName[];
  /** Omits `raft_multiplier`, as the fault `failover` requires. */
  readonly hasDefaultTiming: boolean;
  /** Sends `?stale` instead of `?consistent`, which must fail the run. */
  readonly hasStaleReads: boolean;
  readonly program: string | undefined;
  /** Receives the histories and the servers' logs. */
  readonly folder: string;
  readonly signal: AbortSignal;
  readonly say: (line: string) => void;
}

/** A run that ends early fails. So does one that cannot inject all its faults. */
export async function torturePorcupine(options: PorcupineOptions): Promise<Verdict> {
  const { faults, folder, program, signal } = options;
  const missing = faults.flatMap((name) => faultMissing(name, serverCount) ?? []);
  if (missing.length > 0)
    return { failures: missing.map((why) => `${why}; choose other --faults`), counts: {} };
  using judge = buildJudge();
  mkdirSync(folder, { recursive: true });
  await using servers = new Servers({
    count: serverCount,
    network: (faults.includes("partition") || faults.includes("failover")
      ? namespaceNetwork
      : loopbackNetwork)(clientAgentHost),
    program,
    hasAcls: false,
    hasZones: false,
    hasDefaultTiming: options.hasDefaultTiming,
    settings: [],
    smallDisks: faults.includes("disk"),
    ownClocks: faults.includes("clock"),
  });
  const verdicts: Verdict[] = [];
  const failures: string[] = [];
  let timing: DefaultTiming | undefined;
  try {
    timing = await start(servers, options);
    for await (const verdict of judgeHistories({ servers, timing }, judge.program, options))
      verdicts.push(verdict);
    signal.throwIfAborted();
    await servers.ready();
    const disagreement = await findDisagreement(servers);
    if (disagreement !== undefined) failures.push(`NOT RECOVERED ${disagreement}`);
    failures.push(...((await timing?.finish()) ?? []));
  } catch (error) {
    failures.push(`INCOMPLETE after ${verdicts.length} histories: ${messageOf(error)}`);
    await servers.keepState(folder);
  }
  servers.keepOutput(folder);
  if (!signal.aborted) failures.push(...servers.crashes().map((text) => `CRASH ${text}`));
  const counts = sumCounts([...verdicts.map((one) => one.counts), timing?.counts ?? {}]);
  failures.push(...findCoverageGaps(counts, verdicts.length, clientAgentHost));
  return { failures: [...failures, ...verdicts.flatMap((one) => one.failures)], counts };
}

/** Starts all agents. Returns the injector of `failover`, if the run has that fault. */
async function start(
  servers: Servers,
  { faults, seed, say }: PorcupineOptions,
): Promise<DefaultTiming | undefined> {
  for (const number of servers.numbers()) servers.start(number);
  const { address } = servers.startClientAgent(clientAgentHost)();
  await servers.ready();
  await keepVersions(address);

  if (!faults.includes("failover")) return undefined;
  return DefaultTiming.start({
    servers,
    clientAgents: [clientAgentHost],
    rng: seededRng(seed).fork("failovers"),
    say,
  });
}

async function* judgeHistories(
  { servers, timing }: { readonly servers: Servers; readonly timing: DefaultTiming | undefined },
  judge: string,
  options: PorcupineOptions,
): AsyncGenerator<Verdict> {
  const { faults, folder, signal, say } = options;
  const addresses = [...servers.numbers(), clientAgentHost].map((one) => servers.network.address(one));
  const rng = seededRng(options.seed);
  const storage = new StorageFaults(servers, rng.fork("storage"), say);
  const faultDeps = { servers, timing, storage, rng: rng.fork("faults"), say };
  const readMode = options.hasStaleReads ? "stale" : "consistent";
  for (let number = 1; number <= options.histories && !signal.aborted; number += 1) {
    const fault = must(faults[(number - 1) % faults.length], "there are faults");
    const prefix = `history-${number}/`;
    const deps = { addresses, prefix, readMode, rng: rng.fork(prefix) } as const;
    const history = await recordHistory(deps, () => injectFault(faultDeps, fault));
    const path = join(folder, `history-${number}.json`);
    writeFileSync(path, JSON.stringify(history));
    const { failures, counts } = await judgeFile(judge, path);
    say(`history ${number}, ${counts["operations"]} operations: ${failures[0] ?? "ok"}`);
    const forwarded = history.operations.filter(
      (one) => one.agent === clientAgentHost && one.outcome !== "unknown",
    );
    yield { failures, counts: { ...counts, "operations at the client agent": forwarded.length, faults: 1 } };
  }
}
