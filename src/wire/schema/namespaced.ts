/** Structs of the rows that belong to a namespace. */
import { defaultNamespace } from "../../domain/namespaces.ts";
import {
  asSliced,
  startWork,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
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

  /** Returns the rest of the work if the value has many rows. */
  name<T>(codec: Formed, value: T): MaybeSliced<T> {
    return isObject(value) ? this.#name(codec, value, { count: 0 }) : value;
  }

  #name<T extends object>(codec: Formed, value: T, steps: Steps): MaybeSliced<T> {
    const copy = (): SlicedWork<T> => this.#copy(codec, value, { steps, isInList: false });
    return this.#retention === undefined ? startWork(copy()) : this.#retention.deriveWork(value, this, copy);
  }

  *#copy<T extends object>({ form }: Formed, value: T, { steps, isInList }: Position): SlicedWork<T> {
    const fields = value as Readonly<Record<string | number, unknown>>;
    let copy: Record<string | number, unknown> | undefined;

    if (form?.kind === "struct") {
      for (const { name, codec } of form.members) {
        const member = fields[name];
        let named = codec === namespaceName ? member || defaultNamespace : member;
        if (isObject(member) && mayHaveRows(codec)) {
          named = yield* isInList
            ? this.#copy(codec, member, { steps, isInList })
            : asSliced(this.#name(codec, member, steps));
        }
        if (named !== member) (copy ??= shallowCopy(value))[name] = named;
      }
    } else if (isCollection(form) && mayHaveRows(form.item)) {
      const position = { steps, isInList: true };
      for (const key of Array.isArray(value) ? value.keys() : Object.keys(value)) {
        const item = fields[key];
        const named = isObject(item) ? yield* this.#copy(form.item, item, position) : item;
        if (named !== item) (copy ??= shallowCopy(value))[key] = named;
        if ((steps.count += 1) % stepsPerYield === 0) yield;
      }
    }

    return (copy ?? value) as T;
  }
}

type Formed = Pick<Codec<unknown>, "form">;

/** Counts the items of all lists and maps in a value. */
interface Steps {
  count: number;
}

interface Position {
  readonly steps: Steps;
  /** The copies of a list's parts are not retained one by one. */
  readonly isInList: boolean;
}

function isObject(value: unknown): value is object {
  return typeof value === "object" && value !== null;
}

function mayHaveRows({ form }: Formed): boolean {
  return form?.kind === "list" || form?.kind === "map" ? mayHaveRows(form.item) : form?.kind === "struct";
}

function shallowCopy(value: object): Record<string | number, unknown> {
  const copy: unknown = Array.isArray(value)
    ? value.slice()
    : Object.assign(Object.create(Object.getPrototypeOf(value) as object | null), value);
  return copy as Record<string | number, unknown>;
}

function isCollection(form: Formed["form"]): form is Formed["form"] & { readonly kind: "list" | "map" } {
  return form?.kind === "list" || form?.kind === "map";
}
