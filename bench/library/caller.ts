/** Runs each load on stdin with one library, and prints its CPU microseconds per call. Also runs on Node. */
import { Agent } from "node:http";
import { createRequire } from "node:module";
import { createInterface } from "node:readline";
import type { Consul } from "../../src/sdk/consul.ts";

export interface Load {
  readonly verb: "put" | "get";
  readonly concurrency: number;
  readonly count: number;
}

/** Each call resolves to true if it has had its effect. */
type Library = Readonly<Record<Load["verb"], (key: string) => Promise<boolean>>>;

/** The used part of npm's `consul`, which is no dependency of this project. */
type NpmConsul = new (options: object) => {
  readonly kv: {
    set(key: string, value: string): Promise<boolean>;
    get(key: string): Promise<{ readonly Value: string } | undefined>;
  };
};

const [kind, path = "", address = ""] = process.argv.slice(2);
const value = "v".repeat(100);
const loaded: unknown = createRequire(import.meta.url)(path);

function openOurs(): Library {
  const { kv } = new (loaded as { readonly Consul: typeof Consul }).Consul({ address });
  return { put: (key) => kv.put(key, value), get: async (key) => (await kv.get(key)) === value };
}

function openNpm(): Library {
  const { hostname: host, port } = new URL(address);
  const { kv } = new (loaded as NpmConsul)({
    host,
    port: Number(port),
    agent: new Agent({ keepAlive: true }),
  });
  return { put: (key) => kv.set(key, value), get: async (key) => (await kv.get(key))?.Value === value };
}

async function run(library: Library, { verb, concurrency, count }: Load): Promise<number> {
  const keys = Array.from({ length: concurrency }, (_, at) => `bench/${kind}/${at}`);
  await Promise.all(keys.map(library.put));

  let leftCount = count;
  const usage = process.cpuUsage();
  const repeat = async (key: string): Promise<void> => {
    while (leftCount > 0) {
      leftCount -= 1;
      if (!(await library[verb](key))) throw new Error(`${verb} ${key} has failed`);
    }
  };
  await Promise.all(keys.map(repeat));
  const { user, system } = process.cpuUsage(usage);
  return (user + system) / count;
}

const library = kind === "ours" ? openOurs() : openNpm();
for await (const line of createInterface({ input: process.stdin })) {
  console.log(await run(library, JSON.parse(line) as Load));
}
