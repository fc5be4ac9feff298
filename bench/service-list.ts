/**
 * Measures the CPU time of waking the watchers of `/v1/catalog/services` when one instance gets another port:
 *
 *     bun bench/service-list.ts [--program PROGRAM] [--peer PROGRAM] [--watchers N] [--instances N] [--changes N]
 *                               [--rounds N]
 *
 * The watchers use the client agent of one secured server. A service has ten instances. Needs `ulimit -n 20000`.
 */
import { parseArgs } from "node:util";
import { must } from "../src/lib/assert.ts";
import { program as ownProgram } from "../tools/harness/program.ts";
import { Cluster, jsonOf } from "./support/cluster.ts";
import { forEachConcurrently, transact, type HttpClient } from "./support/http-client.ts";
import { cpuMeter, readMeters } from "./support/meters.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: ownProgram },
    peer: { type: "string" },
    watchers: { type: "string", default: "1000" },
    instances: { type: "string", default: "5000" },
    changes: { type: "string", default: "5" },
    rounds: roundOptions.rounds,
  },
});

const path = "/v1/catalog/services";
const instancesPerService = 10;
const [watcherCount, instanceCount] = [Number(options.watchers), Number(options.instances)];

function register(at: number, Port: number): readonly object[] {
  const Node = `node-${at % 500}`;
  const name = `service-${Math.floor(at / instancesPerService)}`;
  return [
    { Node: { Verb: "set", Node: { Node, Address: "198.18.0.1" } } },
    { Service: { Verb: "set", Node, Service: { ID: `i${at}`, Service: name, Port, Tags: ["http"] } } },
  ];
}

async function createWatchers({ first, clients }: Cluster): Promise<readonly HttpClient[]> {
  await first.http.put("/v1/acl/policy", { Name: "read", Rules: 'service_prefix "" { policy = "read" }' });
  const watchers: HttpClient[] = [];
  await forEachConcurrently({ count: watcherCount, concurrency: 16 }, async () => {
    const reply = first.http.put("/v1/acl/token", { Policies: [{ Name: "read" }] });
    const { SecretID } = await jsonOf<{ SecretID: string }>(reply);
    watchers.push(must(clients[0], "there is a client agent").http.withToken(SecretID));
  });
  return watchers;
}

const pidsOf = (members: Cluster["servers"]): number[] => members.map(({ agent }) => agent.pid);

/** Blocks all watchers, moves an instance, and awaits their responses. */
async function wakeAll({ first, clients }: Cluster, watchers: readonly HttpClient[]): Promise<void> {
  const { index } = await first.http.get(path);
  const replies = Promise.all(watchers.map((http) => http.wait(path, index)));

  // All queries are waiting once the agents are idle.
  for (let isBusy = true; isBusy;) {
    const usedMs = cpuMeter(pidsOf([first, ...clients]));
    await Bun.sleep(200);
    isBusy = usedMs() > 10;
  }

  await first.http.put("/v1/txn", register(0, Number(index) % 65_536));
  if ((await replies).some((reply) => reply.index === index)) throw new Error("a watcher missed the change");
}

async function measure(program: string): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  const config = { limits: { http_max_conns_per_client: 2 * watcherCount } };
  await cluster.start({ program, serverCount: 1, clientCount: 1, isSecured: true, config });
  await transact(cluster.first.http, instanceCount, (at) => register(at, 1));
  const distinct = await createWatchers(cluster);
  const equal = distinct.map(() => must(distinct[0], "there is a watcher"));

  const figures: Figure[] = [];
  for (const [tokens, watchers] of Object.entries({ "one token": equal, "a token each": distinct })) {
    await wakeAll(cluster, watchers);
    const meters = { server: cpuMeter(pidsOf(cluster.servers)), client: cpuMeter(pidsOf(cluster.clients)) };
    for (let at = 0; at < Number(options.changes); at += 1) await wakeAll(cluster, watchers);
    for (const [agent, value] of readMeters(meters, Number(options.changes))) {
      figures.push({ table: "CPU ms per change", name: `${tokens}, ${agent}`, value, lessIsBetter: true });
    }
  }
  return figures;
}

const programs = [options.program, options.peer].filter((one) => one !== undefined);
console.log(renderTables(columnNames(options), await takeTurns(programs, options, measure)));
