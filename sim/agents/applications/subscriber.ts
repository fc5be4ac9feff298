/** Keeps a copy of a key and a service from the change stream, and resumes it at any agent. */
import { Violation } from "../../raft/violation.ts";
import { http, textOf } from "../http.ts";
import { pick } from "../scenario.ts";
import type { Context } from "./context.ts";
import { instanceOf, listProblem, type HealthRow, type Instance } from "./discovery.ts";
import { serviceName } from "./owners.ts";

interface Change {
  readonly topic: string;
  readonly index: number;
  readonly key: string;
  readonly node?: string;
  readonly snapshot: boolean;
  readonly row?: unknown;
}

export class Subscriber {
  readonly #context: Context;
  readonly #rows = new Map<string, Change>();
  /** Events since the last ID, which a resumption sends again. */
  #pending: (Change | "reset")[] = [];
  #lastId = "0";

  constructor(context: Context) {
    this.#context = context;
  }

  /** Never resolves. */
  async follow(): Promise<void> {
    const { cluster } = this.#context;
    const rng = cluster.rng.fork("subscriber");
    const more = pick(rng, [
      "",
      "",
      "services",
      "nodes",
      "catalog",
      "sessions",
      "checks:critical",
      "folder:app/",
    ]);
    const line = `GET /v1/stream?topic=kv:app/&topic=health:${serviceName}${more && `&topic=${more}`}`;
    for (;;) {
      let rest = "";
      this.#pending = [];
      await http(rng.chance(1, 2) ? cluster.client : pick(rng, cluster.hosts), line, {
        headers: this.#lastId === "0" ? {} : { "last-event-id": this.#lastId },
        // A reconnection must not hide a stream that has missed the final state.
        signal: !this.#context.isStopping && rng.chance(1, 2) ? cluster.timeout(rng.below(3_000)) : undefined,
        read: (part) => {
          const blocks = (rest + textOf(part)).split("\n\n");
          rest = blocks.pop() ?? "";
          for (const block of blocks) this.#receive(block);
        },
      });
      this.#context.count("streamResumptions");
      await cluster.sleep(300);
    }
  }

  /** Describes how the copy differs from the final state. */
  problem(value: string, instances: readonly Instance[]): string | undefined {
    const rowsOf = (prefix: string): unknown[] =>
      [...this.#rows.values()].filter(({ topic }) => topic.startsWith(prefix)).map(({ row }) => row);
    const values = (rowsOf("kv:") as { Value: string }[]).map(({ Value }) => atob(Value));
    return (
      listProblem("the stream", values, [value]) ??
      listProblem("the stream", (rowsOf("health:") as HealthRow[]).map(instanceOf), instances)
    );
  }

  #receive(block: string): void {
    const [event, id, data = ""] = [/^event: (.*)/mu, /^id: (.*)/mu, /^data: (.*)/mu].map(
      (field) => field.exec(block)?.[1],
    );
    this.#context.cluster.log(`STREAM ${event} ${id} ${data.slice(0, 140)}`);
    if (event === "snapshot-begin") this.#pending = ["reset"];
    if (event === "put" || event === "delete") this.#pending.push(JSON.parse(data) as Change);
    if (id === undefined) return;
    for (const change of this.#pending.splice(0)) {
      if (change === "reset") this.#rows.clear();
      else this.#apply(change);
    }
    this.#lastId = id;
  }

  #apply(change: Change): void {
    const { topic, node, key, index, snapshot, row } = change;
    if (!snapshot && index <= Number.parseInt(this.#lastId, 10))
      throw new Violation(`the stream sends index ${index} of ${topic} after ${this.#lastId}`);
    if (row === undefined) this.#rows.delete(`${topic} ${node} ${key}`);
    else this.#rows.set(`${topic} ${node} ${key}`, change);
    this.#context.count("streamEvents");
  }
}
