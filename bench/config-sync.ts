/**
 * Measures `config sync -check -prune` on unchanged objects, through the client agent of one secured server:
 *
 *     bun bench/config-sync.ts [--program PROGRAM] [--peer PROGRAM] [--objects N] [--rounds N]
 *
 * Policies, roles, `service-defaults` and intentions are a quarter each. The directory has an `admins.txt`,
 * and each role has a token. `--peer` replaces only the agents.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { must } from "../src/lib/assert.ts";
import { program as ownProgram } from "../tools/harness/program.ts";
import { Cluster, jsonOf } from "./support/cluster.ts";
import { forEachConcurrently } from "./support/http-client.ts";
import { cpuMeter } from "./support/meters.ts";
import { columnNames, renderTables, roundOptions, takeTurns, type Figure } from "./support/rounds.ts";

const { values: options } = parseArgs({
  options: {
    program: { type: "string", default: ownProgram },
    peer: { type: "string" },
    objects: { type: "string", default: "5000" },
    rounds: roundOptions.rounds,
  },
});

const serviceCount = Math.ceil(Number(options.objects) / 4);

/** Writes the objects as a sync would have, since adopting them one by one takes much longer. */
async function seed({ first: { http } }: Cluster, folder: string): Promise<void> {
  const [Description, Meta] = ["[managed-by: bench]", { "managed-by": "bench" }];
  await forEachConcurrently({ count: serviceCount, concurrency: 32 }, async (at) => {
    const Name = `service-${at}`;
    const Rules = `service "${Name}" { policy = "write" }\nkey_prefix "${Name}/" { policy = "read" }\n`;
    const role = { Name, Policies: [{ Name }] };
    await http.put("/v1/acl/policy", { Name, Description, Rules });
    await http.put("/v1/acl/role", { ...role, Description });
    await http.put("/v1/acl/token", { Roles: [{ Name }] });
    await Bun.write(join(folder, "policies", `${Name}.hcl`), Rules);
    await Bun.write(join(folder, "roles", `${Name}.json`), JSON.stringify(role));

    const Sources = ["a", "b", "c"].map((source) => ({ Name: source, Action: "allow" }));
    for (const entry of [
      { Kind: "service-defaults", Name, Protocol: "http" },
      { Kind: "service-intentions", Name, Sources },
    ]) {
      await http.put("/v1/config", { ...entry, Meta });
      await Bun.write(join(folder, "config", entry.Kind, `${Name}.json`), JSON.stringify(entry, null, 2));
    }
  });

  const { AccessorID } = await jsonOf<{ AccessorID: string }>(http.get("/v1/acl/token/self"));
  writeFileSync(join(folder, "admins.txt"), AccessorID);
}

async function measure(program: string): Promise<readonly Figure[]> {
  await using cluster = new Cluster();
  await cluster.start({ program, serverCount: 1, clientCount: 1, isSecured: true });
  const folder = join(cluster.folder, "files");
  await seed(cluster, folder);

  const client = must(cluster.clients[0], "there is a client agent");
  const agentsMs = cpuMeter([cluster.first.agent.pid, client.agent.pid]);
  const startMs = performance.now();
  const check = Bun.spawn([options.program, "config", "sync", "-check", "-prune", folder, "bench"], {
    env: { ...process.env, CONSUL_HTTP_ADDR: client.url, CONSUL_HTTP_TOKEN: cluster.token },
  });
  const plan = await new Response(check.stdout).text();
  if ((await check.exited) !== 0 || !plan.endsWith(` ${4 * serviceCount} unchanged\n`)) {
    throw new Error(`the check is not clean: ${plan}`);
  }

  return Object.entries({
    "elapsed time": performance.now() - startMs,
    "CPU time of the command": Number(check.resourceUsage()?.cpuTime.total) / 1000,
    "CPU time of the agents": agentsMs(),
  }).map(([name, value]) => ({
    table: `ms per check of ${4 * serviceCount} objects`,
    name,
    value,
    lessIsBetter: true,
  }));
}

const programs = [options.program, options.peer].filter((one) => one !== undefined);
console.log(renderTables(columnNames(options), await takeTurns(programs, options, measure)));
