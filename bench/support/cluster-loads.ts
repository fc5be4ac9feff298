/** Measurements of three servers, which `cluster.ts` and `etcd.ts` share. */
import { putScript } from "../loads.ts";
import { wrk } from "../wrk.ts";
import { until, type Cluster } from "./cluster.ts";
import { warmUp, type Figure } from "./rounds.ts";

const catchUpEntries = 100_000;
/** Operations of the warm-up that a request of a single client counts for. */
const singleClientWeight = 20;

const duration = { table: "Milliseconds", lessIsBetter: true };
const failOverRow = { ...duration, name: "from killing the leader to the next write" };
export const catchUpRow = { ...duration, name: "a restarted server catches up on 100,000 entries" };

export async function rates(
  cluster: Cluster,
  options: Readonly<Record<"only" | "seconds" | "warm-up", string>>,
): Promise<readonly Figure[]> {
  const leader = await cluster.leader();
  const follower = await cluster.follower();
  await leader.http.send("PUT", "/v1/kv/bench/get", Buffer.from("a value"));
  const [script, key] = [putScript, "/v1/kv/bench/get"];
  const runs = [
    ...[1, 32, 128].map((clients) => ({ name: "PUT at the leader", url: leader.url, clients, script })),
    ...[1, 32].map((clients) => ({ name: "PUT forwarded", url: follower.url, clients, script })),
    ...[1, 32].map((clients) => ({ name: "GET forwarded", url: follower.url + key, clients })),
    { name: "GET stale at a follower", url: `${follower.url}${key}?stale`, clients: 32 },
    { name: "GET consistent at the leader", url: `${leader.url}${key}?consistent`, clients: 32 },
  ].map((run) => ({ ...run, name: `${run.name}, ${run.clients}`, mayFail: true }));
  const chosen = runs.filter(({ name }) => name.includes(options.only));
  // Warms up the JIT first: the benchmark is about long-running servers.
  for (const run of chosen) {
    const count = Number(options["warm-up"]) / (run.clients === 1 ? singleClientWeight : 1);
    await warmUp(count, async () => (await wrk({ ...run, seconds: 1 })).count);
  }
  const figures: Figure[] = [];
  for (const run of chosen) {
    const { rate } = await wrk({ ...run, seconds: Number(options.seconds) });
    figures.push({ table: "Per second, by clients", name: run.name, value: rate });
  }
  return figures;
}

/** Measures the time from killing the leader to the next acknowledged write. */
export async function failOver(cluster: Cluster): Promise<Figure> {
  const leader = await cluster.leader();
  const survivor = await cluster.follower();
  const startMs = performance.now();
  await leader.agent.end("SIGKILL");
  await until("a write after the leader's death", () => survivor.http.put("/v1/kv/bench/failover", 1));
  return { ...failOverRow, value: performance.now() - startMs };
}

/** Measures the time from a server's restart until it has applied the entries it missed. */
export async function catchUp(cluster: Cluster): Promise<Figure> {
  const leader = await cluster.leader();
  const away = await cluster.follower();
  await away.agent.end("SIGKILL");
  const before = await leader.raftStat("applied_index");
  while ((await leader.raftStat("applied_index")) < before + catchUpEntries) {
    await wrk({ url: leader.url, mayFail: true, clients: 128, seconds: 2, script: putScript });
  }
  const startMs = performance.now();
  const target = await leader.raftStat("applied_index");
  away.start();
  await until(
    "the server caught up",
    async () => (await away.raftStat("applied_index")) >= target || undefined,
  );
  const seconds = (performance.now() - startMs) / 1_000;
  return { ...catchUpRow, value: (seconds * 1_000 * catchUpEntries) / (target - before) };
}
