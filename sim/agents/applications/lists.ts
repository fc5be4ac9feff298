/** Blocking queries on lists that lose rows and become empty: a service's passing instances, and a tree of keys. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimHost } from "../../cluster/host.ts";
import { http, type Reply } from "../http.ts";
import { pick } from "../scenario.ts";
import type { Context } from "./context.ts";
import { instanceOf, listProblem, type HealthRow, type Instance } from "./discovery.ts";
import { serviceName } from "./owners.ts";

const healthLine = `GET /v1/health/service/${serviceName}?passing`;
const treePath = "/v1/kv/tree/";
const treeLine = `GET ${treePath}?recurse`;

export class Lists {
  readonly #context: Context;
  /** The last body of each blocking query, by request line. */
  readonly #bodies = new Map<string, readonly unknown[]>();
  #writeCount = 0;

  constructor(context: Context) {
    this.#context = context;
  }

  start(): void {
    const context = this.#context;
    const { cluster } = context;
    for (const line of [healthLine, treeLine]) {
      const host = pick(cluster.rng, [cluster.client, pick(cluster.rng, cluster.hosts)]);
      cluster.spawn(() => this.#watch(host, line));
    }
    context.repeat("a writer of the tree", 2_000, (rng) => {
      const [host, key] = [pick(rng, cluster.hosts), pick(rng, ["a", "b/c"])];
      return rng.chance(3, 5)
        ? context.send(host, `PUT ${treePath}${key}`, { body: String((this.#writeCount += 1)) })
        : context.send(host, `DELETE ${treePath}${pick(rng, [key, key, "?recurse"])}`);
    });
  }

  /** Deletes one key or all of them, or adds one to an empty tree. Must succeed. */
  async changeTree(host: SimHost, rng: Rng): Promise<void> {
    const [first] = (this.#bodies.get(treeLine) ?? []) as readonly { readonly Key: string }[];
    const line =
      first === undefined
        ? `PUT ${treePath}a`
        : pick(rng, [`DELETE /v1/kv/${first.Key}`, `DELETE ${treePath}?recurse`]);
    await this.#context.require(host, line);
  }

  /** Describes how a last body differs from the final state. */
  async problem(instances: readonly Instance[]): Promise<string | undefined> {
    const context = this.#context;
    const tree = rowsOf(await context.send(context.cluster.client, `${treeLine}&consistent`));
    if (tree === undefined) return "a read of the tree fails";
    const health = this.#bodies.get(healthLine) as readonly HealthRow[] | undefined;
    const passing = instances.filter(({ status }) => status === "passing");
    return (
      listProblem("the blocking query on the tree", this.#bodies.get(treeLine), tree) ??
      listProblem("the blocking query on health", health?.map(instanceOf), passing)
    );
  }

  /** Waits longer than any run, so that no timeout hides a missed change. Never resolves. */
  async #watch(host: SimHost, line: string): Promise<void> {
    const context = this.#context;
    for (let index = 0; ;) {
      const reply = await http(host, `${line}&index=${index}&wait=10m`);
      context.cluster.log(`WATCH ${line} at ${host.name}: ${reply.status}, index ${reply.index}`);
      const rows = rowsOf(reply);
      if (rows !== undefined) {
        if (rows.length < (this.#bodies.get(line)?.length ?? 0))
          context.count(line === treeLine ? "watchedDeletions" : "watchedOutages");
        this.#bodies.set(line, rows);
        index = reply.index;
      }
      await context.cluster.sleep(rows === undefined ? 500 : 1);
    }
  }
}

/** Returns `undefined` after a failure. */
function rowsOf({ status, text }: Reply): readonly unknown[] | undefined {
  if (status === 404) return [];
  return status === 200 ? (JSON.parse(text) as unknown[]) : undefined;
}
