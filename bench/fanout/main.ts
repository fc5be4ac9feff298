/**
 * Measures the cost of one change in a long list that agents follow. ACLs are on, with a token for each agent.
 *
 *     bun bench/fanout/main.ts [--program PROGRAM] [--peer PROGRAM] [--before PROGRAM] [OPTIONS]
 *
 *     --only PATTERN    selects benchmark rows by name
 *     --rounds N        measurements of each program
 *     --rows N          length of the lists
 *     --hidden          the tokens cannot read a tenth of the nodes
 *     --servers N       1 or 3; by default 1 for real agents, and 3 for stand-ins
 *     --via SERVER      all use the `leader`, or one `follower` of three; by default, stand-ins use all servers
 *     --agents N        real client agents
 *     --changes N       measured changes, after `--warm-up N` others
 *     --pause MS        time between a change's arrival and the next change
 *     --idle SECONDS    time to settle, and again to measure the idle cost
 *     --quiet SECONDS   measures only the first change after a silence, with one real agent for each row
 *     --stand-ins N     simulated agents, of which `--arrivals N` load their first list at a time
 *     --seconds N       changes for the stand-ins, one each second, after `--warm-up N` others
 *     --lockstep        makes each of those `--pause MS` after the last has arrived, so that none merge
 *     --lone N          changes for a single stand-in at a follower, afterwards; 0 skips them
 *     --plain           the stand-ins' servers have no TLS, and do not come from `cluster init`
 *
 * Needs `ss`, glibc and `ulimit -n 20000`.
 */
import { resolve } from "node:path";
import { columnNames, renderTables, takeTurns, type Figure } from "../support/rounds.ts";
import { agentRows, measureAgents, measureAfterSilence } from "./agents.ts";
import { Datacenter } from "./datacenter.ts";
import { options } from "./options.ts";
import { measureStandIns, standInRows } from "./stand-ins.ts";
import { subscribe } from "./subscriber.ts";

const isSelected = ({ name }: { readonly name: string }): boolean => new RegExp(options.only, "u").test(name);
const rows = agentRows.filter(isSelected);
const simulatedRows = options.quiet === undefined ? standInRows.filter(isSelected) : [];
if (rows.length + simulatedRows.length === 0) throw new Error("--only selects no row");

async function measure(program: string): Promise<readonly Figure[]> {
  const figures: Figure[] = [];
  if (rows.length > 0) {
    await using datacenter = new Datacenter(resolve(program));
    await datacenter.start();
    if (options.quiet !== undefined) return await measureAfterSilence(datacenter, rows);
    for (const row of rows) figures.push(...(await measureAgents(datacenter, row)));
  }
  for (const row of simulatedRows) {
    // New servers, so that the peak memory is this row's.
    await using datacenter = new Datacenter(resolve(program));
    await datacenter.start({ serverCount: 3, isSecured: !options.plain });
    const follow = program === options.peer ? subscribe : row.follow;
    figures.push(...(await measureStandIns(datacenter, { ...row, follow })));
  }
  return figures;
}

const programs = [options.program, options.peer, options.before].filter((one) => one !== undefined);
const names = [...columnNames(options), ...(options.before === undefined ? [] : ["Before"])];
console.log(renderTables(names, await takeTurns(programs, options, measure)));
