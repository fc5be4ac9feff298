/** Rejects bodies with unknown fields, as Consul's decoder does. */
import { DecodeError } from "../lib/errors.ts";
import { quoteGo } from "../lib/go/quote.ts";
import { once } from "../lib/once.ts";
import type { Codec, JsonValue } from "../wire/schema/codec.ts";
import { isJsonArray } from "../wire/schema/collections.ts";

/** The field names of a struct and of its nested structs. */
export interface KnownFields {
  readonly names: readonly string[];
  /** Nested struct of each field that holds one, directly or in a list. */
  readonly inside?: Readonly<Record<string, KnownFields>>;
}

/** Derives the known fields from a codec. Derives nested structs on demand, since most bodies have few. */
export function fieldsOf({ form }: Codec<unknown>): KnownFields | undefined {
  if (form?.kind === "list") return fieldsOf(form.item);
  if (form?.kind !== "struct") return undefined;
  const inside = once(() =>
    Object.fromEntries(
      form.members.flatMap(({ name, codec }) => {
        const known = fieldsOf(codec);
        return known === undefined ? [] : [[name, known] as const];
      }),
    ),
  );
  return {
    names: form.members.map(({ name }) => name),
    get inside() {
      return inside();
    },
  };
}

/** Throws `DecodeError` for the first unknown field. Names are case-insensitive. */
export function assertKnownFields(value: JsonValue, known: KnownFields): void {
  if (value === null || typeof value !== "object") return;
  if (isJsonArray(value)) {
    // Skip nested lists: the decoder rejects them anyway, and the client controls their depth.
    for (const item of value) if (!isJsonArray(item)) assertKnownFields(item, known);
    return;
  }
  // `for…in` is safe on parsed JSON, and allocates nothing.
  for (const given in value) {
    // Fast path: most names have the declared case.
    const name = known.names.includes(given)
      ? given
      : known.names.find((one) => one.toLowerCase() === given.toLowerCase());
    if (name === undefined) throw new DecodeError(`json: unknown field ${quoteGo(given)}`);
    const inside = typeof value[given] === "object" ? known.inside?.[name] : undefined;
    if (inside !== undefined) assertKnownFields(value[given] as JsonValue, inside);
  }
}
