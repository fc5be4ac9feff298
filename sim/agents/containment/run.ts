/**
 * One machine falls sick and stays so, while the others must keep working. As in the liveness mode of TigerBeetle's
 * simulator, the fault never heals, since healing would release whatever is stuck.
 */
import type { SimHost } from "../../cluster/host.ts";
import { pick, sumCounts, verdictOf, type RunOptions, type Verdict } from "../scenario.ts";
import { formatFindings, type Finding } from "./checker.ts";
import { drawPlan, type Plan } from "./plan.ts";
import { configureTiming } from "./sickness.ts";
import { World } from "./world.ts";

/** Long enough for a cut connection to time out, and for `rpc_hold_timeout` to pass after that. */
const sickMs = 50_000;

export interface ContainmentVerdict extends Verdict {
  readonly cell: string;
  readonly findings: readonly Finding[];
}

export function runContainmentSeed(seed: number, { log }: RunOptions = {}): ContainmentVerdict {
  const plan = drawPlan(seed);
  const world = new World({ ...plan.layout, seed, log });
  const roles: string[] = [];
  const { failure, counts } = verdictOf(seed, {
    run: () => play(world, plan, roles),
    counts: () => ({ requests: world.history.requests.length, changes: world.history.acks.length }),
  });
  const all = world.findings({ withExcepted: true });
  const findings = all.filter(({ exception }) => exception === undefined);
  const excepted = all.map(({ exception }) =>
    exception === undefined ? {} : { [`excepted (${exception})`]: 1 },
  );
  const problems = [...(failure === undefined ? [] : [failure]), ...formatFindings(findings)];
  const parameters = [plan.sickness, plan.layout].map((one) => JSON.stringify(one).replaceAll('"', ""));
  const lines = [`${plan.cell} ${parameters.join(" ")}`, roles.join(", "), ...problems];
  return {
    seed,
    cell: plan.cell,
    findings,
    failure: problems.length === 0 ? undefined : lines.join("\n  "),
    counts: sumCounts([counts, ...excepted]),
  };
}

/** Describes each machine's part in `roles`. */
function play(world: World, plan: Plan, roles: string[]): void {
  const { cluster, voters } = world;
  const rng = cluster.rng.fork("roles");
  const { sickness } = plan;
  const candidates = {
    leader: voters,
    follower: voters,
    replica: world.replicas,
    client: world.clients.slice(2),
  };
  const victim = pick(rng, candidates[plan.victim]);
  const isHealthy = (host: SimHost): boolean => host !== victim;
  if (sickness.kind === "timing") configureTiming(victim, sickness);
  world.start();
  // Settings cannot change at the onset, so a leader with other timing takes over at that point.
  const leadsFirst = plan.victim === "leader" && sickness.kind !== "timing";
  const leader = leadsFirst ? victim : pick(rng, voters.filter(isHealthy));
  world.elect(leader);
  roles.push(`${victim.name} is sick`, `${leader.name} leads`);

  const clients = world.clients.slice(0, 2);
  const exposed = pick(rng, clients);
  for (const client of clients) {
    const server = client === exposed && victim.isServer ? victim : pick(rng, cluster.servers);
    world.prefer(client, server);
    roles.push(`${client.name} uses ${server.name}`);
  }
  const active = [...clients, pick(rng, cluster.servers.filter(isHealthy))];

  // A server that is paused or cut off can do nothing for a caller that stays.
  const canPassReadsOn = victim.isServer && ["hang", "crawl", "timing"].includes(sickness.kind);
  const fixedServer = canPassReadsOn ? victim : pick(rng, cluster.servers.filter(isHealthy));
  world.startStayingCaller(exposed, fixedServer);
  roles.push(`a caller stays at ${fixedServer.name}`);
  world.startApplications(cluster.hosts.filter(isHealthy), active);

  world.markOnset();
  roles.push(`onset at ${cluster.scheduler.nowMs} ms`);
  if (sickness.kind !== "timing") world.sicken(victim, sickness);
  else if (plan.victim === "leader") world.elect(victim);
  // A client that has left the victim may return to it.
  for (const client of clients) world.rebalance(client, 20_000 + rng.below(15_000));
  cluster.pass(sickMs);
}
