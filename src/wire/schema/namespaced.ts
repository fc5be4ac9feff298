/** Structs of the rows that belong to a namespace. */
import { defaultNamespace } from "../../domain/namespaces.ts";
import type { Retention } from "../../lib/retention/retention.ts";
import type { Codec } from "./codec.ts";
import { str } from "./scalars.ts";
import {
  struct,
  field,
  type Declared,
  type StructCodec,
  type StructOptions,
  type StructValue,
} from "./struct.ts";

/** Absent in the default namespace, where it costs a row neither bytes nor memory. */
const namespaceName: Codec<string | undefined> = {
  ...str,
  shape: { kind: "text", implied: defaultNamespace },
  zero: undefined,
  isEmpty: (value) => !value,
  decode: (reader) => reader.text() || undefined,
};

export const namespaceField = field(namespaceName, { omitEmptyJson: true, omitEmptyWire: true });

/** Like `struct`, with an optional last field `Namespace`. */
export function namespacedStruct<const D extends Declared>(
  name: string,
  fields: D,
  options?: StructOptions,
): StructCodec<StructValue<D> & { readonly Namespace?: string }> {
  return struct(name, { ...fields, Namespace: namespaceField }, options) as never;
}

/** Writes `default` into the rows that have no namespace, at any depth of a value. */
export class DefaultNamer {
  readonly #retention: Retention | undefined;

  /** With `retention`, the same list of a reply gives the same copy, so that a shared result is still rendered once. */
  constructor(retention?: Retention) {
    this.#retention = retention;
  }

  name<T>(codec: Pick<Codec<unknown>, "form">, value: T, isInList = false): T {
    if (typeof value !== "object" || value === null) return value;
    const copy = (): T => this.#copy(codec, value, isInList);
    return isInList || this.#retention === undefined ? copy() : this.#retention.derive(value, this, copy);
  }

  #copy<T extends object>({ form }: Pick<Codec<unknown>, "form">, value: T, isInList: boolean): T {
    const fields = value as Readonly<Record<string, unknown>>;
    let copy: Record<string, unknown> | undefined;
    const set = (key: string, member: unknown): void => {
      if (member === fields[key]) return;
      copy ??= Object.assign(
        Array.isArray(value) ? [] : Object.create(Object.getPrototypeOf(value) as object | null),
        value,
      ) as Record<string, unknown>;
      copy[key] = member;
    };
    if (form?.kind === "struct") {
      for (const { name, codec } of form.members)
        set(
          name,
          codec === namespaceName
            ? fields[name] || defaultNamespace
            : this.name(codec, fields[name], isInList),
        );
    } else if ((form?.kind === "list" || form?.kind === "map") && form.item.form?.kind !== "text") {
      for (const key of Object.keys(value)) set(key, this.name(form.item, fields[key], true));
    }
    return (copy ?? value) as T;
  }
}
