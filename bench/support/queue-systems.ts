/** Proconsul's work queues and BullMQ behind one interface. Each server syncs a write before it responds. */
import { execFileSync } from "node:child_process";
import { createRequire } from "node:module";
import { resolve } from "node:path";
import { Consul } from "../../src/sdk/consul.ts";
import { LoopbackHost } from "../../tools/harness/launch.ts";
import { startTarget } from "../../tools/harness/measured-agent.ts";

interface Job {
  readonly id: number;
  readonly path: string;
}

/** Disposing deletes the remaining jobs. */
export interface BenchQueue extends AsyncDisposable {
  push(id: number): Promise<unknown>;
  pushAll(ids: readonly number[]): Promise<unknown>;
  /** Starts a worker. Disposing stops it. */
  work(concurrency: number, onError: (error: Error) => void, handle: (id: number) => void): AsyncDisposable;
}

/** Disposing stops the server. */
export interface QueueSystem extends AsyncDisposable {
  readonly name: string;
  /** The server's process. */
  readonly pid: number;
  open(name: string): BenchQueue;
}

/** The used part of BullMQ, which is no dependency of this project. */
interface BullMq {
  readonly Queue: new (
    name: string,
    options: object,
  ) => {
    add(name: string, job: Job): Promise<unknown>;
    addBulk(jobs: readonly { name: string; data: Job }[]): Promise<unknown>;
    obliterate(options: { force: boolean }): Promise<void>;
    close(): Promise<void>;
  };
  readonly Worker: new (
    name: string,
    handle: (job: { readonly data: Job }) => Promise<void>,
    options: object,
  ) => { on(event: "error", listener: (error: Error) => void): void; close(): Promise<void> };
}

function jobOf(id: number): Job {
  return { id, path: `uploads/originals/${id}.png` };
}

export async function startProconsul(program: string): Promise<QueueSystem> {
  const target = await startTarget("Proconsul", program);
  const consul = new Consul({ address: target.url });
  return {
    name: target.name,
    pid: target.pid,
    open: (name) => {
      const queue = consul.queue<Job>(name);
      return {
        push: (id) => queue.push(jobOf(id)),
        pushAll: (ids) => queue.pushAll(ids.map(jobOf)),
        work: (concurrency, onError, handle) => queue.work(({ id }) => handle(id), { concurrency, onError }),
        [Symbol.asyncDispose]: async () =>
          void (await fetch(`${target.url}/v1/kv/${name}/?recurse`, { method: "DELETE" })),
      };
    },
    [Symbol.asyncDispose]: () => target.stop(),
  };
}

/** `folder` has BullMQ in its `node_modules`. */
export async function startBullMq(redisProgram: string, folder: string): Promise<QueueSystem> {
  const load = createRequire(resolve(folder, "package.json"));
  const { Queue, Worker } = load("bullmq") as BullMq;
  const { version } = load("./node_modules/bullmq/package.json") as { readonly version: string };
  const redisVersion = /v=(\S+)/u.exec(execFileSync(redisProgram, ["--version"], { encoding: "utf8" }))?.[1];
  const host = await LoopbackHost.reserve();
  const connection = { host: "127.0.0.1", port: host.port("http") };
  const listener = ["--bind", connection.host, "--port", String(connection.port)];
  const storage = ["--dir", host.folder, "--appendonly", "yes", "--appendfsync", "always", "--save", ""];
  const redis = host.launch([redisProgram, ...listener, ...storage]);
  await redis.until("Redis is ready", async () => redis.output.includes("Ready to accept connections"));
  return {
    name: `BullMQ ${version}, Redis ${redisVersion}`,
    pid: redis.pid,
    open: (name) => {
      const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
      return {
        push: (id) => queue.add("resize", jobOf(id)),
        pushAll: (ids) => queue.addBulk(ids.map((id) => ({ name: "resize", data: jobOf(id) }))),
        work: (concurrency, onError, handle) => {
          const worker = new Worker(name, async ({ data }) => handle(data.id), { connection, concurrency });
          worker.on("error", onError);
          return { [Symbol.asyncDispose]: () => worker.close() };
        },
        [Symbol.asyncDispose]: async () => {
          await queue.obliterate({ force: true });
          await queue.close();
        },
      };
    },
    [Symbol.asyncDispose]: () => host[Symbol.asyncDispose](),
  };
}
