import { kvAdd } from "../../client/kv/counters.ts";
import { kvGet } from "../../client/kv/kv.ts";
import { parseCounter } from "../../domain/counter-value.ts";
import { ConsulError } from "../errors.ts";
import type { Exchange } from "../exchange.ts";
import type { Counter } from "./counter-types.ts";

export function openCounter(exchange: Exchange, key: string): Counter {
  const toNumber = (value: bigint | undefined): number => {
    if (Number.isSafeInteger(Number(value))) return Number(value);
    throw new ConsulError(`invalid value of ${key}: not an integer of at most 53 bits`, {
      code: "INVALID_VALUE",
    });
  };
  return {
    add: async (delta = 1, options = {}) => {
      if (!Number.isSafeInteger(delta)) throw new TypeError("counter.add: the delta must be an integer");
      const target = { key, ttlMs: options.ttlMs };
      return toNumber(
        await exchange.write(`counter.add ${key}`, options, (client) => kvAdd(client, target, BigInt(delta))),
      );
    },
    get: async (options = {}) => {
      const entry = await exchange.query(`counter.get ${key}`, options, (client, reading) =>
        kvGet(client, key, reading),
      );
      return toNumber(parseCounter(entry?.Value ?? null));
    },
  };
}
