/** The faults of the object workload, for simulated and real clusters of three servers. */
import { seededRng } from "../../../src/lib/rng.ts";
import { drawShortOutageMs, shortOutageKinds, type ShortOutages } from "../short-outages.ts";
import type { ObjectClients, ObjectWorld } from "./clients.ts";
import { leaseKinds, type Send } from "./kinds.ts";
import type { Step } from "./model.ts";

export interface FaultWorld extends ObjectWorld {
  /** Resolves with the one of these servers that calls itself the leader, once there is one. */
  leaderAmong(servers: readonly number[]): Promise<number>;
  idOf(server: number): string;
  pause(server: number): void;
  resume(server: number): void;
  /** Drops the packets in one direction. */
  cut(from: number, to: number): void;
  /** Cuts a server off from an external log. */
  cutFromLog?(server: number): void;
  heal(): void;
  /** Saves a snapshot, and returns a function that restores it. */
  save(server: number): Promise<() => Promise<void>>;
  /** Resolves once the server has logged this message again. */
  logs(server: number, text: string): Promise<void>;
  readonly outages: ShortOutages;
  stop(server: number, how: "kill" | "gracefully"): Promise<void>;
  start(server: number): Promise<void>;
}

interface Scene {
  readonly world: FaultWorld;
  readonly clients: ObjectClients;
  readonly leader: number;
  readonly others: readonly [number, number];
}

const servers = [0, 1, 2];
/** Bounds TCP's backoff after a short outage. */
const retransmissionMs = 4_000;

function isolate({ world, leader, others }: Scene): void {
  for (const one of others) {
    world.cut(leader, one);
    world.cut(one, leader);
  }
  world.cutFromLog?.(leader);
}

function transfer({ world, leader, others: [target] }: Scene): Promise<unknown> {
  return world.send(leader, `POST /v1/operator/raft/transfer-leader?id=${world.idOf(target)}`);
}

/** Changes all objects at the successor, and then sends more writes to the former leader. */
async function overtake({ world, clients, leader, others }: Scene, between?: () => void): Promise<void> {
  await clients.writeAll(await world.leaderAmong(others));
  between?.();
  await Promise.race([clients.writeAll(leader), world.sleep(300)]);
}

async function restart(scene: Scene, how: "kill" | "gracefully"): Promise<void> {
  const { world, clients, leader, others } = scene;
  // The successor must apply these before it answers.
  await clients.writeAll(leader);
  await Promise.all([world.stop(leader, how), clients.writeAll(others[0]), clients.writeAll(others[1])]);
  await world.start(leader);
}

/** Pauses the leader and then its followers, under writes. With the default timing, only the read lease ends. */
async function pauseInTurn({ world, clients, leader, others }: Scene, pauseMs: number): Promise<void> {
  for (const paused of [[leader], others]) {
    const writes = [clients.writeAll(leader)];
    await world.sleep(1 + world.rng.below(10));
    for (const one of paused) world.pause(one);
    await world.sleep(pauseMs - 100);

    writes.push(clients.writeAll(leader), clients.writeAll(others[0]));
    await world.sleep(100);
    for (const one of paused) world.resume(one);
    await Promise.all(writes);
  }
}

/** Returns the milliseconds that a write of all objects takes. */
async function timeWrites({ world, clients, leader }: Scene): Promise<number> {
  const startUs = world.nowUs();
  await clients.writeAll(leader);
  const tookMs = Math.ceil((world.nowUs() - startUs) / 1000);
  await clients.settle();
  return tookMs;
}

/**
 * Cuts the leader's sending side for a moment, while commits end and writes that change nothing keep arriving. It
 * cannot confirm a write that arrives after the cut, so it must answer none.
 */
async function muteBriefly(scene: Scene, writeMs: number): Promise<void> {
  const { world, clients, leader, others } = scene;
  const send: Send = (line, body) => world.send(leader, line, body);
  const objects = (await clients.openUnrecorded(leader)).filter(({ kind }) => !leaseKinds.includes(kind));
  const seed = world.rng.below(1_000);
  const writes: Promise<unknown>[] = [];
  let isMuted = false;
  const repeatAll = (): void => {
    const wasMuted = isMuted;
    for (const { kind, subject } of objects) {
      const judge = (step: Step | undefined): void => {
        if (!wasMuted || !isMuted || step === undefined || step.isUnknown === true) return;
        const history = { kind, name: "", openedUs: 0, initial: "", operations: [] };
        clients.reported.push({ name: "answer without a quorum", history, excerpt: `    ${step.text}` });
      };
      writes.push(subject.write(send, seededRng(seed)).then(judge));
    }
  };
  repeatAll();
  await Promise.all(writes);

  writes.push(clients.writeAll(leader));
  const cutStep = 2 + world.rng.below(6);
  for (let step = 0; step < cutStep + 2; step += 1) {
    await world.sleep(Math.ceil(writeMs / 12));
    if (step === cutStep) {
      for (const one of others) world.cut(leader, one);
      world.cutFromLog?.(leader);
      isMuted = true;
    }
    repeatAll();
  }

  await world.sleep(writeMs);
  isMuted = false;
  world.heal();
  await Promise.all(writes);
  await clients.settle();
  for (const { subject } of objects) if (subject.removal !== undefined) await send(...subject.removal);
}

/** Restores a backup that lacks the last writes. `during` starts with the restore. */
async function restoreBackup(
  { world, clients, leader, others }: Scene,
  during?: () => Promise<void>,
): Promise<void> {
  const restore = await world.save(leader);
  const savedUs = world.nowUs();
  await clients.writeAll(leader);
  await clients.settle();

  const startUs = world.nowUs();
  const writing = async (): Promise<void> =>
    world.rng.chance(1, 2) ? clients.writeAll(others[0]) : undefined;
  const [, endUs] = await Promise.all([during?.(), restore().then(() => world.nowUs()), writing()]);
  await clients.writeAll(others[1]);
  await clients.settle();
  clients.rewind(savedUs, { startUs, endUs });
}

export const faults = {
  none: ({ world }) => world.sleep(500),
  kill: (scene) => restart(scene, "kill"),
  restart: (scene) => restart(scene, "gracefully"),
  partition: async (scene) => {
    isolate(scene);
    await overtake(scene);
  },
  /** Responses are on their way when the leader pauses. */
  pause: async (scene) => {
    const { world, clients, leader } = scene;
    await Promise.race([clients.writeAll(leader), world.sleep(1 + world.rng.below(10))]);
    world.pause(leader);
    await world.sleep(100);
    isolate(scene);
    await overtake(scene, () => world.resume(leader));
  },
  transfer: async (scene) => {
    await Promise.all([transfer(scene), overtake(scene)]);
  },
  restore: (scene) => restoreBackup(scene),
  /** The former leader hears nothing of the election. */
  "unheard-transfer": async (scene) => {
    const { world, leader, others } = scene;
    for (const one of others) world.cut(one, leader);
    await Promise.race([transfer(scene), world.sleep(1)]);
    await overtake(scene);
  },
  /** The target sleeps until the leader has given the transfer up, and is cut off. */
  "late-transfer": async (scene) => {
    const { world, others } = scene;
    world.pause(others[0]);
    await transfer(scene);
    isolate(scene);
    world.resume(others[0]);
    await overtake(scene);
  },
  /** One follower has lost the leader and campaigns. The other restarts, and so forgets the lease. */
  "restarted-voter": async (scene) => {
    const { world, leader, others } = scene;
    world.cut(leader, others[0]);
    await world.sleep(2_000 + world.rng.below(2_000));
    isolate(scene);
    await world.stop(others[1], "kill");
    await world.start(others[1]);
    await overtake(scene);
  },
  "pauses-1s": (scene) => pauseInTurn(scene, 1_000),
  "pauses-2s": (scene) => pauseInTurn(scene, 2_000),
  /** The successor commits writes whose outcome the leader never learns. A repetition would undo their successors. */
  "deaf-leader": async (scene) => {
    const { world, clients, leader, others } = scene;
    const writeMs = await timeWrites(scene);
    const writing = clients.writeWithin(leader, Math.ceil(writeMs / 2));
    await world.sleep(Math.ceil(writeMs / 2));
    for (const one of others) world.cut(one, leader);
    world.cutFromLog?.(leader);

    const successor = await world.leaderAmong(others);
    await clients.readAll(successor);
    await clients.writeAll(successor);
    world.heal();
    await writing;
  },
  "mute-leader": async (scene) => {
    const writeMs = await timeWrites(scene);
    for (let left = 3; left > 0; left -= 1) await muteBriefly(scene, writeMs);
  },
  /** Each kind of short outage, under writes at the leader and at a follower. */
  "outages-of-leader": async ({ world, clients }) => {
    for (let left = shortOutageKinds.length; left > 0; left -= 1) {
      const leader = await world.leaderAmong(servers);
      const followers = servers.filter((one) => one !== leader);
      await Promise.all([
        world.outages.inject({ leader, followers, clientAgents: [servers.length] }),
        clients.writeWithin(servers[world.rng.below(servers.length)] as number, 1_500),
      ]);
      // A delayed write must arrive before the next outage can elect its server again.
      await Promise.all([clients.settle(), world.sleep(retransmissionMs)]);
    }
  },
  /** The leader pauses when only it has the backup. A successor would leave it diverged. */
  "paused-restore": (scene) =>
    restoreBackup(scene, async () => {
      const { world, leader } = scene;
      await world.logs(leader, "restored user snapshot");
      world.pause(leader);
      await world.sleep(drawShortOutageMs(world.rng));
      world.resume(leader);
    }),
} satisfies Record<string, (scene: Scene) => Promise<void>>;

export type FaultName = keyof typeof faults;

/** These test early elections, which need Raft without a `raft_multiplier`. */
export const earlyElectionFaults: readonly FaultName[] = ["outages-of-leader", "paused-restore"];

/** Runs racing writes, and then one fault. Some need an idle log, such as a transfer, and are therefore quiet. */
export async function runRound(world: FaultWorld, clients: ObjectClients, fault: FaultName): Promise<void> {
  const { rng } = world;
  await clients.renew(await world.leaderAmong(servers));
  for (let left = 100; left > 0; left -= 1) {
    clients.race();
    do await world.sleep(1 + rng.below(8));
    while (clients.runningCount > 12);
  }
  await clients.settle();
  await world.sleep(100);

  const leader = await world.leaderAmong(servers);
  const rest = servers.filter((one) => one !== leader);
  const others = (rng.chance(1, 2) ? rest : rest.toReversed()) as [number, number];
  let isNoisy = !/-transfer|-leader|restore/u.test(fault) && rng.chance(1, 2);
  const noise = async (): Promise<void> => {
    for (; isNoisy; await world.sleep(40)) if (clients.runningCount < 200) clients.race();
  };
  const faulting = faults[fault]({ world, clients, leader, others }).finally(() => (isNoisy = false));
  await Promise.all([faulting, noise()]);
  world.heal();
  await clients.settle();
}
