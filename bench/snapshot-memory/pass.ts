/** Measures the chosen paths of one program with one data set. All agents settle together, twice. */
import { messageOf } from "../../src/lib/errors.ts";
import type { DataSet } from "./data-set.ts";
import { readMemory } from "./meter.ts";
import type { Context, Measurement, Path } from "./paths.ts";
import { Testbed, type Contender } from "./testbed.ts";

export interface Plan {
  readonly data: DataSet;
  readonly paths: readonly Path[];
  readonly settleSeconds: number;
}

export interface Result {
  readonly path: Path;
  measurement?: Measurement;
  /** Settled resident memory above that of the empty server. */
  stateMib?: number;
  failure?: string;
}

export async function runPass(
  contender: Contender,
  { data, paths, settleSeconds }: Plan,
): Promise<readonly Result[]> {
  await using testbed = new Testbed(contender);
  const context = await createContext(testbed, data);
  const trials = [];
  for (const path of paths) {
    const result: Result = { path };
    trials.push({ ...(await path.setUp(context)), result });
  }

  console.error(`${contender.program}: writing ${data.title}`);
  await data.write(context.source.http);
  await testbed.settle(settleSeconds);

  for (const { measure, result } of trials) {
    console.error(`${contender.program}: ${result.path.name}`);
    await recordFailure(result, async () => {
      result.measurement = await measure();
    });
  }

  if (paths.some((path) => path.buildsState === true)) await testbed.settle(settleSeconds);
  for (const { restored, result } of trials) {
    if (restored === undefined || result.measurement === undefined) continue;

    if (result.path.buildsState === true)
      result.stateMib = readMemory(restored).residentMib - result.measurement.before.residentMib;
    await recordFailure(result, () => data.verify(restored.http));
  }
  return trials.map(({ result }) => result);
}

async function createContext(testbed: Testbed, data: DataSet): Promise<Context> {
  const source = await testbed.startAgent("leader");
  const save = async (name: string): Promise<string> => {
    const file = testbed.archivePath(name);
    await source.advanceIndex();
    await source.save(file);
    return file;
  };

  let archive: Promise<string> | undefined;
  return {
    testbed,
    data,
    source,
    emptyArchive: await save("empty"),
    archive: () => (archive ??= save("full")),
  };
}

async function recordFailure(result: Result, step: () => Promise<void>): Promise<void> {
  try {
    await step();
  } catch (error) {
    result.failure = messageOf(error);
  }
}
