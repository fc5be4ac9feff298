/** Parses the options of the simulators that run a range of seeds. */
import { parseArgs } from "node:util";

export interface SeedOptions {
  readonly seeds: readonly number[];
  readonly brief: boolean;
  readonly log: ((line: string) => void) | undefined;
}

/** Prints the usage of `command` and returns `undefined` if an option is invalid. */
export function parseSeedOptions(command: string, args: readonly string[]): SeedOptions | undefined {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: "string", default: "1" },
      count: { type: "string", default: "20" },
      brief: { type: "boolean", default: false },
      log: { type: "boolean", default: false },
    },
  });
  const [first, count] = [Number(values.seed), Number(values.count)];
  if (!Number.isSafeInteger(first) || !Number.isSafeInteger(count) || count < 1) {
    console.error(`usage: sim ${command} [--seed N] [--count K] [--brief] [--log]`);
    return undefined;
  }
  const seeds = Array.from({ length: count }, (_, at) => first + at);
  return { seeds, brief: values.brief, log: values.log ? console.log : undefined };
}
