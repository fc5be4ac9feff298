/** Runs the changes of `update` without an agent. */
import { expect } from "bun:test";
import { jsonCodec } from "../codecs.ts";
import { changeValue } from "../stored-value.ts";
import type { Parser } from "../types.ts";

/** Returns the text to store, and the result of `update`. */
export async function update<T>(
  stored: string | Uint8Array | undefined,
  change: (value: T) => unknown,
  parser?: Parser<unknown>,
): Promise<{ readonly text: string | undefined; readonly value: unknown }> {
  const Value = typeof stored === "string" ? new TextEncoder().encode(stored) : stored;
  const { bytes, value } = await changeValue(jsonCodec(parser), { Key: "k", Value }, (one) =>
    change(one as T),
  );
  return { text: bytes && new TextDecoder().decode(bytes), value };
}

/** Expects `INVALID_VALUE`, and returns its message. */
export async function refusal(updating: Promise<unknown>): Promise<string> {
  const error: unknown = await updating.catch((thrown: unknown) => thrown);
  expect(error).toMatchObject({ code: "INVALID_VALUE" });
  return (error as Error).message;
}

/** Drops the field `extra` at every level, as a schema does. */
export const stripping = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (name, field: unknown) => (name === "extra" ? undefined : field)));
