/** Observes an election through its key, without a session. */
import type { ReadOptions } from "../../client/http/http-client.ts";
import { kvRead, type KvPair } from "../../client/kv/kv.ts";
import type { Exchange } from "../exchange.ts";
import type { CallOptions, WatchOptions } from "../options.ts";
import type { ElectionLeader } from "./types.ts";

export async function readLeader(
  exchange: Exchange,
  key: string,
  options: CallOptions,
): Promise<ElectionLeader | undefined> {
  const { found } = await exchange.query(`leader ${key}`, options, (client, reading) =>
    kvRead(client, key, reading),
  );
  return toLeader(found);
}

export async function* watchLeader(
  exchange: Exchange,
  key: string,
  options: WatchOptions,
): AsyncGenerator<ElectionLeader | undefined, void, void> {
  const read = async (blocking: ReadOptions) => {
    const reading = { ...exchange.consistency(options), ...blocking };
    const { found, index } = await kvRead(exchange.client(options), key, reading);
    const leader = toLeader(found);
    return { value: found, index, identity: leader ? `${leader.session} ${leader.bytes.toBase64()}` : "" };
  };
  const name = `watchLeader ${key}`;
  for await (const pair of exchange.changes({ name, key: name, topic: `key:${key}`, read }, options)) {
    yield toLeader(pair);
  }
}

/** A released key keeps the value of its last holder. */
function toLeader(pair: KvPair | undefined): ElectionLeader | undefined {
  if (pair === undefined || pair.Session === "") return undefined;
  return {
    session: pair.Session,
    value: new TextDecoder().decode(pair.Value),
    bytes: new Uint8Array(pair.Value),
  };
}
