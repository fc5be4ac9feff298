/** Without faults and with enough memory, changes must go as patches. */
import { leaderOf } from "../../cluster/convergence.ts";
import { Violation } from "../../raft/violation.ts";
import type { Context } from "../applications/context.ts";
import { dig } from "../dns.ts";
import { pick } from "../scenario.ts";
import { calmTags, headers, secrets, type Data } from "./data.ts";
import type { Oracle } from "./oracle.ts";
import { routes } from "./readers.ts";
import { must } from "../../../src/lib/assert.ts";

const quietMs = 120_000;
const lookupIntervalMs = 10_000;

interface Deps {
  readonly context: Context;
  readonly oracle: Oracle;
  readonly data: Data;
}

/** Reads every list from the other datacenter, before and after a change. */
export async function checkMethods({ context, data }: Deps): Promise<void> {
  const remote = must(context.cluster.hosts[3], "the fourth server is in dc2");
  const readAll = async (): Promise<void> => {
    for (const [path] of Object.values(routes))
      await context.require(remote, `GET /v1/${path}&dc=dc1`, { headers });
  };
  await readAll();
  await data.changeVisible(context.cluster.client);
  await readAll();
  const missing = Object.keys(routes).filter((name) => !(name in context.counts));
  if (missing.length > 0) throw new Violation(`no patch for ${missing.join(", ")}`);
}

/** Changes a row after two minutes, during which two queries wait and a name is resolved now and then. */
export async function checkQuietMinutes(deps: Deps): Promise<void> {
  const { context, oracle, data } = deps;
  const { cluster } = context;
  const { client } = cluster;
  await connectToFollower(deps);
  const sending = { headers: { "x-consul-token": pick(cluster.rng, secrets) } };
  const read = (search: string): Promise<{ readonly index: number }> =>
    context.require(client, `GET /v1/health/service/web?${search}`, sending);
  const resolve = (): Promise<unknown> => dig(cluster, client, "A dns.web.service.consul");
  const { index } = await read("tag=blocking&consistent");
  await read("tag=cached&cached");
  const change = async (): Promise<number> => {
    for (let ms = 0; ms < quietMs; ms += lookupIntervalMs)
      await Promise.all([resolve(), cluster.sleep(lookupIntervalMs)]);
    const { length } = oracle.deliveries;
    await data.changeVisible(client);
    await cluster.sleep(1_000).then(resolve);
    return length;
  };
  // A follower forwards no default watch of health.
  const [start] = await Promise.all([change(), read(`tag=blocking&consistent&index=${index}`)]);
  for (const tag of calmTags) judge(deps, tag, start);
}

function judge({ context, oracle: { deliveries } }: Deps, tag: string, start: number): void {
  const [before = [], after = []] = [deliveries.slice(0, start), deliveries.slice(start)].map((part) =>
    part.filter(({ query }) => query.includes(`"${tag}"`)),
  );
  if (after.length === 0) throw new Violation(`the calm change does not reach the ${tag} reader`);
  for (const { hop, isPatch, connection } of after) {
    if (isPatch) context.count(`calm ${tag} ${hop}`);
    // The client agent may have moved to another server.
    else if (before.some((earlier) => earlier.connection === connection))
      throw new Violation(`the calm change goes whole to the ${hop} of the ${tag} reader`);
  }
}

async function connectToFollower({ context, oracle: { deliveries } }: Deps): Promise<void> {
  const { cluster } = context;
  for (;;) {
    const { length } = deliveries;
    await context.retry(cluster.client, "GET /v1/kv/row?keys&index=1", { headers });
    if (deliveries.slice(length).some(({ hop }) => hop === "follower")) return;
    await leaderOf(cluster.servers.slice(0, -1))?.core?.consensus?.transferLeadership();
    await cluster.sleep(2_000);
  }
}
