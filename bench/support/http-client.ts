/** A keep-alive HTTP client for loads with thousands of waiting requests. */
import { setMaxListeners } from "node:events";
import { Agent, request } from "node:http";

const transactionSize = 50;

export interface Reply {
  readonly index: string;
  /** The body as it was sent, which may be compressed. */
  readonly body: Buffer;
}

export class HttpClient implements Disposable {
  readonly #agent: Agent;
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(url: string, headers: Readonly<Record<string, string>> = {}, agent?: Agent) {
    this.#agent = agent ?? new Agent({ keepAlive: true, maxFreeSockets: 10_000 });
    this.#url = url;
    this.#headers = headers;
  }

  /** Returns a client that shares this one's connections. */
  withToken(token: string): HttpClient {
    return new HttpClient(this.#url, { ...this.#headers, "X-Consul-Token": token }, this.#agent);
  }

  /** Rejects unless the status is 200. */
  get(path: string, signal?: AbortSignal): Promise<Reply> {
    return this.#send(path, { method: "GET", signal });
  }

  /** Rejects unless the response has this status. */
  getError(path: string, status: number): Promise<Reply> {
    return this.#send(path, { method: "GET", status });
  }

  /** Sends `value` as JSON. Rejects unless the status is 200. */
  put(path: string, value?: unknown): Promise<Reply> {
    return this.#send(path, { method: "PUT" }, JSON.stringify(value));
  }

  /** Sends `value` as JSON. Rejects unless the status is 200. */
  post(path: string, value?: unknown): Promise<Reply> {
    return this.#send(path, { method: "POST" }, JSON.stringify(value));
  }

  /** Rejects unless the status is 200. */
  send(method: "PUT" | "DELETE", path: string, body?: Uint8Array): Promise<Reply> {
    return this.#send(path, { method }, body);
  }

  /** Sends a blocking query that returns when the result is newer than `index`. */
  wait(path: string, index: string, signal?: AbortSignal): Promise<Reply> {
    return this.get(`${path}${path.includes("?") ? "&" : "?"}index=${index}&wait=5m`, signal);
  }

  /** Keeps a blocking query open on each path. Resolves once all have their first result. */
  async watch(paths: readonly string[], onChange: (path: string) => void): Promise<AsyncDisposable> {
    const stop = new AbortController();
    setMaxListeners(0, stop.signal);
    const follow = async (path: string, first: Reply): Promise<void> => {
      try {
        for (let { index } = first; ; onChange(path)) ({ index } = await this.wait(path, index, stop.signal));
      } catch (error) {
        if (!stop.signal.aborted) throw error;
      }
    };
    const watchers: Promise<void>[] = [];
    for (const path of paths) watchers.push(follow(path, await this.get(path)));
    return {
      [Symbol.asyncDispose]: async () => {
        stop.abort();
        await Promise.all(watchers);
      },
    };
  }

  [Symbol.dispose](): void {
    this.#agent.destroy();
  }

  #send(
    path: string,
    { status = 200, ...options }: { method: string; status?: number; signal?: AbortSignal | undefined },
    body?: string | Uint8Array,
  ): Promise<Reply> {
    return new Promise((resolve, reject) => {
      const sent = request(
        this.#url + path,
        { ...options, agent: this.#agent, headers: this.#headers },
        (response) => {
          const chunks: Buffer[] = [];
          response.on("data", (chunk: Buffer) => chunks.push(chunk)).on("error", reject);
          response.on("end", () => {
            const reply = { index: String(response.headers["x-consul-index"]), body: Buffer.concat(chunks) };
            if (response.statusCode === status) resolve(reply);
            else reject(new Error(`${path}: ${response.statusCode} ${reply.body.toString().slice(0, 200)}`));
          });
        },
      );
      sent.on("error", reject).end(body);
    });
  }
}

/** Runs `job` for 0 to `count - 1`, with `concurrency` calls in flight. */
export async function forEachConcurrently(
  { count, concurrency }: { readonly count: number; readonly concurrency: number },
  job: (at: number) => Promise<unknown>,
): Promise<void> {
  let next = 0;
  const work = async (): Promise<void> => {
    while (next < count) await job(next++);
  };
  await Promise.all(Array.from({ length: concurrency }, work));
}

/** Sends the operations for 0 to `count - 1` in transactions. */
export function transact(
  client: HttpClient,
  count: number,
  operationsOf: (at: number) => readonly object[],
): Promise<void> {
  return forEachConcurrently({ count: Math.ceil(count / transactionSize), concurrency: 4 }, (batch) => {
    const first = batch * transactionSize;
    const length = Math.min(transactionSize, count - first);
    return client.put("/v1/txn", Array.from({ length }, (_, at) => operationsOf(first + at)).flat());
  });
}
