/** Blocking HTTP requests for `exit` listeners: a worker thread sends them while this thread waits. */
import { hostProcess, isError } from "./runtime.ts";

export interface PlainRequest {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
  /** Options of `node:http` or `node:https`, for a request that `fetch` cannot send. */
  readonly socket: object | undefined;
}

interface WorkerThreads {
  readonly Worker: new (
    code: string,
    options: object,
  ) => { unref(): void; on(event: "error", listener: () => void): void };
}

const states = { pending: 0, sent: 1, failed: 2 };

const script = `
const { requests, state } = process.getBuiltinModule("node:worker_threads").workerData;
const send = async ({ url, headers, socket }) =>
  socket === undefined
    ? fetch(url, { method: "PUT", headers, redirect: "manual" })
    : new Promise((resolve, reject) => {
        const { request } = process.getBuiltinModule("node:" + url.split(":")[0]);
        request(url, { ...socket, method: "PUT", headers }, resolve).on("error", reject).end();
      });
Promise.allSettled(requests.map(send)).then((results) => {
  Atomics.store(state, 0, results.every((one) => one.status === "fulfilled") ? ${states.sent} : ${states.failed});
  Atomics.notify(state, 0);
});`;

/**
 * Sends PUT requests and waits for the responses or the timeout. Returns false if one failed, or if the runtime lacks
 * `process.getBuiltinModule` (Node 20.16).
 */
export function putSync(requests: readonly PlainRequest[], timeoutMs: number): boolean {
  try {
    // Not an import, which bundlers for browsers would try to resolve.
    const threads = hostProcess?.getBuiltinModule?.("node:worker_threads") as WorkerThreads | undefined;
    if (threads === undefined) return false;
    const state = new Int32Array(new SharedArrayBuffer(4));
    // Without `execArgv`, the worker would load the application's preloaded modules.
    const worker = new threads.Worker(script, { eval: true, execArgv: [], workerData: { requests, state } });
    worker.on("error", () => undefined);
    worker.unref();
    Atomics.wait(state, 0, states.pending, timeoutMs);
    return Atomics.load(state, 0) !== states.failed;
  } catch (error) {
    // A permission model may forbid workers. Throwing would change the exit code.
    if (isError(error)) return false;
    throw error;
  }
}
