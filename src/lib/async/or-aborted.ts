import { NetworkError } from "../errors/network-error.ts";

export function abortedError(): NetworkError {
  return new NetworkError("aborted", { errno: "ABORT_ERR", address: undefined, cause: undefined });
}

/** Settles like `work`, but rejects with a `NetworkError` as soon as `signal` aborts. Does not cancel `work`. */
export function orAborted<Value>(work: Promise<Value>, signal: AbortSignal | undefined): Promise<Value> {
  if (signal === undefined) return work;
  return new Promise((resolve, reject) => {
    const giveUp = (): void => reject(abortedError());
    if (signal.aborted) giveUp();
    signal.addEventListener("abort", giveUp);
    void work.then(resolve, reject).then(() => signal.removeEventListener("abort", giveUp));
  });
}
