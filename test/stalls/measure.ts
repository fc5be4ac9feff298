/** `bun test/stalls/measure.ts [GROUP…]` runs the scenarios at two sizes, and prints a line of JSON for each. */
import { countBytes, countSteps } from "./count-steps.ts";
import type { Scenario } from "./scenario.ts";
import { groups, sizeFactor } from "./scenarios.ts";
import { StepLoop, type Turn } from "./step-loop.ts";
import { World } from "./world.ts";

export interface Measurement {
  readonly group: string;
  readonly name: string;
  readonly smallSteps: number;
  readonly large: Turn;
}

async function measureAll(loop: StepLoop, size: number, scenarios: readonly Scenario[]): Promise<Turn[]> {
  const world = new World(loop, size);
  await loop.run(() => world.start());
  const turns: Turn[] = [];
  for (const { name, prepare, verify, run = () => world.send(name) } of scenarios) {
    if (prepare !== undefined) await loop.run(() => prepare(world));
    turns.push(await loop.measure(() => run(world)));
    verify?.();
  }
  return turns;
}

const wanted = process.argv.slice(2);
let current: StepLoop | undefined;
Error.stackTraceLimit = 30;
countSteps((steps) => current?.count(steps));
for (const [group, { size, scenarios, countsBytes }] of Object.entries(groups)) {
  if (wanted.length > 0 && !wanted.includes(group)) continue;
  using _ = countsBytes && countBytes((steps) => current?.count(steps));
  const small = await measureAll((current = new StepLoop()), size, scenarios);
  const large = await measureAll((current = new StepLoop()), sizeFactor * size, scenarios);
  for (const [at, { name }] of scenarios.entries())
    console.log(JSON.stringify({ group, name, smallSteps: small[at]?.steps, large: large[at] }));
}
