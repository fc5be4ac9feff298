/** The type of a row, and the helpers that several subjects share. */
import { forEachConcurrently, type HttpClient, type Reply } from "../support/http-client.ts";
import { jsonOf } from "../support/cluster.ts";
import type { Datacenter } from "./datacenter.ts";

export const clientCount = 4;

/** `at` counts on from the cold operations to the warm ones. */
export type Operation = (at: number) => Promise<unknown>;

export interface Row {
  readonly name: string;
  /** Number of cold operations, and again of warm ones. */
  readonly count: number;
  /** Defaults to `clientCount`. */
  readonly concurrency?: number;
  readonly needsLargeCatalog?: boolean;
  readonly prepare: (datacenter: Datacenter, cleanup: AsyncDisposableStack) => Operation | Promise<Operation>;
}

/** Declares an operation that needs no preparation. */
export function each(operate: (datacenter: Datacenter, at: number) => Promise<unknown>): Row["prepare"] {
  return (datacenter) => (at) => operate(datacenter, at);
}

export async function putKey(app: HttpClient, path: string, value: string): Promise<void> {
  if (!(await jsonOf<boolean>(app.send("PUT", `/v1/kv/${path}`, Buffer.from(value)))))
    throw new Error(`${path} was refused`);
}

/** Runs `write` for 0 to `count - 1`, to prepare a row's data. */
export function populate(count: number, write: (at: number) => Promise<unknown>): Promise<void> {
  return forEachConcurrently({ count, concurrency: 16 }, write);
}

/** Rejects unless the body contains `text`, because an empty list also has status 200. */
export async function requireText(reply: Promise<Reply>, text: string): Promise<void> {
  if (!(await reply).body.includes(text)) throw new Error(`the response lacks ${text}`);
}
