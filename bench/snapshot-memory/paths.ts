/** Declares the paths that a snapshot takes. Each measures a process of its own, and so inherits no garbage. */
import type { Agent } from "./agent.ts";
import type { DataSet } from "./data-set.ts";
import { PeakMeter, readMemory, type Memory } from "./meter.ts";
import type { Testbed } from "./testbed.ts";

export interface Context {
  readonly testbed: Testbed;
  readonly data: DataSet;
  /** The leader to which the data is written. */
  readonly source: Agent;
  readonly emptyArchive: string;
  /** Returns the file of a snapshot of the data, which the first call saves. */
  readonly archive: () => Promise<string>;
}

export interface Measurement {
  readonly before: Memory;
  readonly peak: Memory;
  readonly seconds: number;
}

export interface Trial {
  readonly measure: () => Promise<Measurement>;
  /** The server that must hold all data in the end. */
  readonly restored?: Agent;
}

export interface Path {
  readonly name: string;
  /** True if the measured process is `Trial.restored`. */
  readonly buildsState?: boolean;
  /** Starts the path's agents, before any data exists. */
  readonly setUp: (context: Context) => Promise<Trial>;
}

/** The leader's save comes first, because the other paths make it save too. */
export const paths: readonly Path[] = [
  { name: "save at the leader", setUp: saveAtLeader },
  { name: "save at a client agent", setUp: saveAtClient },
  { name: "save at a follower", setUp: saveAtFollower },
  { name: "restore at a client agent", setUp: restoreAtClient },
  { name: "restore into an empty server", buildsState: true, setUp: restoreAtServer },
  { name: "install at a follower", buildsState: true, setUp: installAtFollower },
  { name: "start from a snapshot", buildsState: true, setUp: startFromSnapshot },
  { name: "CLI save", setUp: saveWithCli },
  { name: "CLI restore", setUp: restoreWithCli },
  { name: "CLI inspect", setUp: inspectWithCli },
];

async function measureAgent(agent: Agent, action: () => Promise<void>): Promise<Measurement> {
  const before = readMemory(agent);
  using meter = new PeakMeter(agent);

  const startMs = performance.now();
  await action();
  return { before, peak: meter.readPeak(), seconds: (performance.now() - startMs) / 1_000 };
}

async function measureCli(testbed: Testbed, args: readonly string[], before: Memory): Promise<Measurement> {
  const startMs = performance.now();
  const peak = await testbed.runCli(args);
  return { before, peak, seconds: (performance.now() - startMs) / 1_000 };
}

async function measureSave(testbed: Testbed, agent: Agent): Promise<Measurement> {
  const archive = testbed.archivePath("saved");
  await agent.advanceIndex();
  const measurement = await measureAgent(agent, () => agent.save(archive));

  // Verifies the archive's checksums.
  await testbed.runCli(["inspect", archive]);
  return measurement;
}

async function measureRestore(context: Context, agent: Agent): Promise<Measurement> {
  const archive = await context.archive();
  return measureAgent(agent, () => agent.restore(archive));
}

function saveAtLeader({ testbed, source }: Context): Promise<Trial> {
  const measure = async (): Promise<Measurement> => {
    if (!(await source.isLeader())) throw new Error("the leader has changed");
    return measureSave(testbed, source);
  };
  return Promise.resolve({ measure });
}

async function saveAtClient({ testbed, source }: Context): Promise<Trial> {
  const client = await testbed.startClientOf(source);
  return { measure: () => measureSave(testbed, client) };
}

async function saveAtFollower({ testbed, source }: Context): Promise<Trial> {
  const follower = await testbed.startAgent("follower");
  await follower.join(source);
  await follower.untilServes("/v1/catalog/nodes");

  const measure = async (): Promise<Measurement> => {
    const measurement = await measureSave(testbed, follower);
    if (await follower.isLeader()) throw new Error("the follower became the leader");
    return measurement;
  };
  return { measure };
}

async function restoreAtClient(context: Context): Promise<Trial> {
  const server = await context.testbed.startAgent("leader");
  const client = await context.testbed.startClientOf(server);
  return { measure: () => measureRestore(context, client), restored: server };
}

async function restoreAtServer(context: Context): Promise<Trial> {
  const server = await context.testbed.startAgent("leader");
  return { measure: () => measureRestore(context, server), restored: server };
}

async function installAtFollower({ testbed, archive }: Context): Promise<Trial> {
  const leader = await testbed.startAgent("leader");
  const follower = await testbed.startAgent("follower");

  const measure = async (): Promise<Measurement> => {
    // Restored data is in no log entry, so the leader must send a snapshot.
    await leader.restore(await archive());
    await leader.advanceIndex();
    const index = await leader.appliedIndex();

    return measureAgent(follower, async () => {
      await follower.join(leader);
      // A stale read would prove nothing, because a new follower forwards it.
      await follower.untilApplies(index);
    });
  };
  return { measure, restored: follower };
}

async function startFromSnapshot({ testbed, data, archive }: Context): Promise<Trial> {
  const server = await testbed.startAgent("leader");

  const measure = async (): Promise<Measurement> => {
    const before = readMemory(server);
    await server.restore(await archive());

    await server.restart();
    const measurement = await measureAgent(server, () => server.untilServes(`/v1/kv/${data.lastKey}?stale`));
    return { ...measurement, before };
  };
  return { measure, restored: server };
}

async function saveWithCli({ testbed, source }: Context): Promise<Trial> {
  const args = ["save", `-http-addr=${source.host.url}`, testbed.archivePath("saved")];
  await source.advanceIndex();
  const before = await testbed.runCli(args);

  const measure = async (): Promise<Measurement> => {
    await source.advanceIndex();
    return measureCli(testbed, args, before);
  };
  return { measure };
}

async function restoreWithCli({ testbed, emptyArchive, archive }: Context): Promise<Trial> {
  const server = await testbed.startAgent("leader");
  const args = ["restore", `-http-addr=${server.host.url}`];
  const before = await testbed.runCli([...args, emptyArchive]);

  return { measure: async () => measureCli(testbed, [...args, await archive()], before), restored: server };
}

async function inspectWithCli({ testbed, emptyArchive, archive }: Context): Promise<Trial> {
  const before = await testbed.runCli(["inspect", emptyArchive]);
  return { measure: async () => measureCli(testbed, ["inspect", await archive()], before) };
}
