/** Requests that exceed a caller's share of the memory budget, and the small writes beside them. */
import type { Rng } from "../../../src/lib/rng.ts";
import type { SimHost } from "../../cluster/host.ts";
import { Violation } from "../../raft/violation.ts";
import { pick } from "../scenario.ts";
import type { Context } from "./context.ts";
import { serviceName } from "./owners.ts";

/** Needs memory at the leader. */
const waitingValue = "w".repeat(12_000);
/** Needs memory as a reply. */
export const largeValue: string = "l".repeat(270_000);

/** Returns the writes whose IDs the leader draws. */
export function creations(rng: Rng): readonly (readonly [line: string, body: object])[] {
  return [
    ["POST /v1/query", { Name: `query-${rng.below(2 ** 40)}`, Service: { Service: serviceName } }],
    ["PUT /v1/session/create", { TTL: "10s", NodeChecks: [] }],
  ];
}

export function writeBurst(context: Context, host: SimHost, body = waitingValue): Promise<unknown> {
  return Promise.all([0, 1, 2, 3].map((at) => context.send(host, `PUT /v1/kv/burst/${at}`, { body })));
}

/** Reads the key `large` with slow clients, some of which hang up. */
export function readBurst(context: Context, host: SimHost, rng: Rng): Promise<unknown> {
  const { cluster } = context;
  const read = async (): Promise<void> => {
    const signal = rng.chance(1, 5) ? cluster.timeout(rng.below(100)) : undefined;
    let length = 0;
    const { status } = await context.send(host, `GET /v1/kv/large?${pick(rng, ["raw", "recurse"])}`, {
      signal,
      read: (part) => {
        length += part.length;
        return cluster.sleep(rng.below(300));
      },
    });
    if (status === 200 && signal === undefined && length < largeValue.length)
      throw new Violation(`a large reply ends after ${length} bytes`);
  };
  return Promise.all([read(), read(), read()]);
}

/**
 * Gives up on a write that waits for memory, and writes its key again. Requires a cluster without faults, since
 * elections and retries keep no order.
 */
export async function abandonWrite(context: Context, host: SimHost, rng: Rng): Promise<void> {
  const { cluster } = context;
  const line = "PUT /v1/kv/retried";
  // The longer value also waits at a client agent.
  const body = rng.chance(1, 8) ? waitingValue.repeat(6) : waitingValue;
  const patienceMs = 1 + rng.below(4);
  const earlier = [
    writeBurst(context, host, body),
    context.send(host, line, { body, signal: cluster.timeout(patienceMs) }),
    ...creations(rng).map(([target, fields]) => context.require(host, target, { body: fields })),
  ];
  const later = cluster.sleep(patienceMs).then(() => context.require(host, line, { body: "later" }));
  await Promise.all([...earlier, later]);
  const { text } = await context.require(host, "GET /v1/kv/retried?raw&consistent");
  if (text !== "later")
    throw new Violation(`write order: an abandoned write at ${host.name} has replaced a later one`);
}
