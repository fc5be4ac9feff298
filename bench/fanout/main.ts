/**
 * Measures the cost of one change in a long list that agents follow. ACLs are on, with a token for each agent.
 *
 *     bun bench/fanout/main.ts [--program PROGRAM] [--peer PROGRAM] [--before PROGRAM] [OPTIONS]
 *
 *     --only PATTERN    selects benchmark rows by name
 *     --rounds N        measurements of each program
 *     --rows N          length of the lists
 *     --hidden          the tokens cannot read a tenth of the nodes
 *     --servers N       1 or 3; all agents use the leader
 *     --via follower    three servers; all agents use one follower
 *     --agents N        real client agents
 *     --changes N       measured changes, after `--warm-up N` others
 *     --pause MS        time between a change's arrival and the next change
 *     --idle SECONDS    time to settle, and again to measure the idle cost
 *     --quiet SECONDS   measures only the first change after a silence, with one real agent for each row
 *     --stand-ins N     simulated agents, of which `--arrivals N` load their first list at a time
 *     --seconds N       changes for the stand-ins, one each second
 *
 * Needs `ss`, glibc and `ulimit -n 20000`.
 */
import { resolve } from "node:path";
import { columnNames, renderTables, takeTurns, type Figure } from "../support/rounds.ts";
import { agentRows, measureAgents, measureAfterSilence } from "./agents.ts";
import { Datacenter } from "./datacenter.ts";
import { options } from "./options.ts";
import { measureStandIns, standInRows } from "./stand-ins.ts";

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
    if (row.needsPatches && program !== options.program) continue;
    // New servers, so that the peak memory is this row's.
    await using datacenter = new Datacenter(resolve(program));
    await datacenter.start();
    figures.push(...(await measureStandIns(datacenter, row)));
  }
  return figures;
}

const programs = [options.program, options.peer, options.before].filter((one) => one !== undefined);
const names = [...columnNames(options), ...(options.before === undefined ? [] : ["Before"])];
console.log(renderTables(names, await takeTurns(programs, options, measure)));
