/** Reads and changes a stored value through its codec. */
import { messageOf } from "../../lib/errors.ts";
import { ConsulError } from "../errors.ts";
import type { LossyCodec } from "./codecs.ts";
import type { KvCodec } from "./types.ts";

interface Stored {
  readonly Key: string;
  readonly Value: Uint8Array;
}

type Change<T> = (value: T | undefined) => T | undefined | Promise<T | undefined>;

/** Has no bytes, and the stored value, if the change leaves the key as it is. */
interface Changed<T> {
  readonly value: T | undefined;
  readonly bytes?: Uint8Array;
}

/** Throws `INVALID_VALUE` if the stored value is invalid, or if the new one would lose a part of it. */
export async function changeValue<T>(
  codec: LossyCodec<T>,
  pair: Stored | undefined,
  change: Change<T>,
): Promise<Changed<T>> {
  const edit = pair && orInvalid(pair.Key, () => codec.edit?.(pair.Value));
  const stored = edit === undefined ? pair && decodeValue(codec, pair) : edit.value;
  const value = await change(stored);
  if (value === undefined) return { value: stored };

  // A value that cannot be encoded is the caller's error.
  const bytes = codec.encode(value);
  if (pair === undefined || edit === undefined) return { value, bytes };
  try {
    return { value, bytes: orInvalid(pair.Key, () => edit.encode(value)) };
  } catch (refusal) {
    const trace = orInvalid(pair.Key, () => edit.trace?.(value));
    if (trace === undefined) throw refusal;
    try {
      const traced = await change(trace.marked);
      // The last run is the one that is stored, as after a conflict. Its caller may keep an ID that it has drawn.
      const last = await change(trace.unmarked);
      if (traced === undefined || last === undefined) throw refusal;
      return { value: last, bytes: orInvalid(pair.Key, () => trace.encode(last, traced)) };
    } finally {
      trace.end();
    }
  }
}

/** Throws `INVALID_VALUE`. */
export function decodeValue<T>(codec: KvCodec<T>, { Key, Value }: Stored): T {
  return orInvalid(Key, () => codec.decode(Value));
}

function orInvalid<T>(key: string, work: () => T): T {
  try {
    return work();
  } catch (cause) {
    throw new ConsulError(`invalid value of ${key}: ${messageOf(cause)}`, { code: "INVALID_VALUE", cause });
  }
}
