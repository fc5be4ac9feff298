/**
 * Measures the longest wait of a small read while one bulk request runs:
 *
 *     bun bench/stalls.ts [--peer PROGRAM] [--program PROGRAM] [--keys N] [--rounds N] [--warm-up N] [--servers 1|3]
 *
 * Each turn starts new durable servers with `raft_multiplier = 1`. `--keys` scales all data. With three servers, the
 * requests go to the leader and the reads to a follower. The tables then have the elections, and a `kv sync`, which
 * the peer skips. Exits with 1 if a request fails.
 */
import { randomUUID } from "node:crypto";
import { resolve } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../src/lib/errors.ts";
import { program as defaultProgram } from "../tools/harness/program.ts";
import { Cluster, fastRaft, until } from "./support/cluster.ts";
import { prepareBulkRequests, prepareSync, type BulkRequest } from "./support/bulk-requests.ts";
import { HttpClient } from "./support/http-client.ts";
import { longestReadMs, probedKey, warmUpRead } from "./support/probe.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

/** Time after a request in which its consequences, such as a garbage collection, still count. */
const aftermathMs = 1_000;

const { values: options } = parseArgs({
  options: {
    peer: { type: "string" },
    program: { type: "string", default: defaultProgram },
    keys: { type: "string", default: "100000" },
    ...roundOptions,
    servers: { type: "string", default: "1" },
  },
});
if (options.servers !== "1" && options.servers !== "3") throw new Error("--servers must be 1 or 3");
const isCluster = options.servers === "3";

interface RaftStats {
  readonly state: string;
  readonly term: string;
}

/** Waits until there is a leader, and every server has applied all earlier writes. */
function settle(urls: readonly string[]): Promise<{ readonly leader: string; readonly term: number }> {
  return until("all servers to apply a write", async () => {
    const marker = randomUUID();
    await fetch(`${urls[0]}${probedKey}`, { method: "PUT", body: marker });
    let found;
    for (const url of urls) {
      const isApplied = async (): Promise<boolean> =>
        (await (await fetch(`${url}${probedKey}?stale&raw`)).text()) === marker;
      for (let attempt = 0; !(await isApplied()); attempt += 1) {
        if (attempt === 50) return undefined;
        await Bun.sleep(20);
      }
      const self = (await (await fetch(`${url}/v1/agent/self`)).json()) as { Stats: { raft: RaftStats } };
      if (self.Stats.raft.state === "Leader") found = { leader: url, term: Number(self.Stats.raft.term) };
    }
    return found;
  });
}

async function measure(
  request: BulkRequest,
  program: string,
  urls: readonly string[],
): Promise<readonly Figure[]> {
  const { leader, term } = await settle(urls);
  using client = new HttpClient(leader);
  let requestMs = Number.NaN;
  const readMs = await longestReadMs(urls.find((url) => url !== leader) ?? leader, async () => {
    const startMs = performance.now();
    try {
      await request.run({ client, url: leader, program });
      requestMs = performance.now() - startMs;
    } catch (error) {
      console.error(`${program}: ${request.name}: ${messageOf(error)}`);
      process.exitCode = 1;
    }
    await settle(urls);
    await Bun.sleep(aftermathMs);
  });
  const elections = (await settle(urls)).term - term;
  const values: Record<string, number> = {
    "Longest read in ms": readMs,
    "Request in ms": requestMs,
    ...(isCluster && { Elections: elections }),
  };
  return Object.entries(values).map(([table, value]) => ({
    table,
    name: request.name,
    value,
    lessIsBetter: true,
  }));
}

async function measureRound(program: string, extra: readonly BulkRequest[]): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  await cluster.start({ program, serverCount: Number(options.servers), config: fastRaft });
  const urls = cluster.servers.map(({ url }) => url);
  using client = new HttpClient((await settle(urls)).leader);
  for (const url of urls) await warmUpRead(url, Number(options["warm-up"]));
  const requests = await prepareBulkRequests(client, Number(options.keys));
  await Bun.sleep(aftermathMs);
  const figures: Figure[] = [];
  for (const request of [{ name: "no request", run: () => Promise.resolve() }, ...requests, ...extra])
    figures.push(...(await measure(request, program, urls)));
  return figures;
}

const programs = [options.program, options.peer ?? []].flat().map((one) => resolve(one));
using sync = isCluster ? prepareSync() : undefined;
const samples = await takeTurns(programs, options, (program, column) =>
  measureRound(program, column === 0 && sync !== undefined ? [sync] : []),
);
console.log(renderTables(columnNames(options), samples));
