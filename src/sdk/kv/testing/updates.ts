/** Runs the changes of `update` without an agent. */
import { jsonCodec } from "../codecs.ts";
import { changeValue } from "../stored-value.ts";

export interface Row {
  id?: number;
  n?: number;
}
export interface Document extends Row {
  list: Row[];
}
export type Change = (value: Document) => unknown;

export async function updated(
  stored: string | Uint8Array,
  change: Change,
  parser?: (value: unknown) => unknown,
): Promise<string> {
  const Value = typeof stored === "string" ? new TextEncoder().encode(stored) : stored;
  const { bytes } = await changeValue(jsonCodec(parser), { Key: "k", Value }, (value) =>
    change(value as Document),
  );
  return new TextDecoder().decode(bytes);
}

export const withList =
  (change: (list: Row[]) => Row[]): Change =>
  ({ list }) => ({ list: change(list) });

/** Drops the field `extra` at every level, as a schema does. */
export const stripping = (value: unknown): unknown =>
  JSON.parse(JSON.stringify(value, (name, field: unknown) => (name === "extra" ? undefined : field)));

export type Members = Record<string, Row>;
export const withMembers =
  (change: (members: Members) => unknown): Change =>
  (value) =>
    change(value as unknown as Members);
