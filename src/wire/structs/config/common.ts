/** Fields shared by config entries. Source: Consul's structs/config_entry.go. */
import type { Codec, Infer } from "../../schema/codec.ts";
import { list, map, ptr } from "../../schema/collections.ts";
import { str, u64 } from "../../schema/scalars.ts";
import { field, struct, type Field, type FieldOptions } from "../../schema/struct.ts";
import { raftIndex } from "../common.ts";
import { ownTenancy } from "../tenancy.ts";

export const maybe = { omitEmptyJson: true } as const;

/** The `Kind` discriminator. Always decodes to `kind`, regardless of the input. */
export function kindOf<K extends string>(kind: K, options: FieldOptions = {}): Field<K> {
  const codec: Codec<string> = {
    ...str,
    zero: kind,
    form: { kind: "text", only: kind },
    fromJson: () => kind,
    decode: (reader) => (reader.skip(), kind),
  };
  return field(codec as unknown as Codec<K>, options);
}

/** Trailing fields of every entry. */
export const entryTail = {
  Meta: field(map(str), maybe),
  /** Content hash. */
  Hash: field(u64, maybe),
  ...ownTenancy,
  ...raftIndex,
} as const;

export const HTTPHeaderModifiers = struct("HTTPHeaderModifiers", {
  Add: field(map(str), maybe),
  Set: field(map(str), maybe),
  Remove: field(list(str), maybe),
});
export type HTTPHeaderModifiers = Infer<typeof HTTPHeaderModifiers>;

/** Request and response header modifiers. */
export const headerChanges = {
  RequestHeaders: field(ptr(HTTPHeaderModifiers), maybe),
  ResponseHeaders: field(ptr(HTTPHeaderModifiers), maybe),
} as const;

export const FailoverPolicy = struct("ServiceResolverFailoverPolicy", {
  Mode: field(str, maybe),
  Regions: field(list(str), maybe),
});
export type FailoverPolicy = Infer<typeof FailoverPolicy>;

export const PrioritizeByLocality = struct("ServiceResolverPrioritizeByLocality", {
  Mode: field(str, maybe),
});
export type PrioritizeByLocality = Infer<typeof PrioritizeByLocality>;
