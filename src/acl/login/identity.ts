/** The identity of a login for binding rules: selector fields and bind name variables. */
import { compileExpression, compileFilter, type MatchGuard } from "../../wire/filter/compile.ts";
import { FilterError } from "../../wire/filter/filter-error.ts";
import type { Codec } from "../../wire/schema/codec.ts";
import { list, map } from "../../wire/schema/collections.ts";
import { str } from "../../wire/schema/scalars.ts";
import { struct } from "../../wire/schema/struct.ts";
import { parseSelector } from "../../wire/filter/selector.ts";

/** The fields and variables available to an auth method's binding rules. */
export interface BindingSchema {
  readonly variables: ReadonlySet<string>;
  /** Returns the selector's compile error, or `undefined` if it is valid. */
  problemOf(selector: string): string | undefined;
}

export interface Identity {
  /** The namespace that the auth method's configuration maps the identity to, if any. */
  readonly namespace?: string;
  /** The provider's name for the caller, for the audit log: a JWT's `sub`, a service account, or an ARN. */
  readonly subject?: string | undefined;
  readonly variables: Readonly<Record<string, string>>;
  /** An invalid selector never matches; "" always matches. */
  matches(selector: string, guard?: MatchGuard): boolean;
  /** As `matches`, but an absent claim satisfies `!= ""`. */
  matchesAsFilter(selector: string): boolean;
}

type Compiled<T> =
  | { readonly test: (fields: T, guard?: MatchGuard) => boolean; filter?: (fields: T) => boolean }
  | { readonly problem: string };

/** Size of the compiled selector cache (FIFO eviction). */
const selectorsMax = 5_000;

/**
 * The selector schema of one identity type. Each auth method has an instance that caches compiled selectors, because
 * compiling a regular expression takes longer than the rest of a login.
 */
export class IdentityFields<T> {
  readonly #codec: Codec<T>;
  readonly #selectors = new Map<string, Compiled<T>>();

  constructor(codec: Codec<T>) {
    this.#codec = codec;
  }

  bindingSchema(variables: readonly string[]): BindingSchema {
    return {
      variables: new Set(variables),
      problemOf: (selector) => {
        const compiled = this.#compiled(selector);
        return "problem" in compiled ? compiled.problem : undefined;
      },
    };
  }

  identity(fields: T, variables: Readonly<Record<string, string>>): Identity {
    return {
      variables,
      matches: (selector, guard) => {
        const compiled = this.#compiled(selector);
        return "test" in compiled && compiled.test(fields, guard);
      },
      matchesAsFilter: (selector) => {
        const compiled = this.#compiled(selector);
        if ("problem" in compiled) return false;
        compiled.filter ??= selector === "" ? compiled.test : compileFilter(selector, this.#codec);
        return compiled.filter(fields);
      },
    };
  }

  #compiled(selector: string): Compiled<T> {
    const known = this.#selectors.get(selector);
    if (known !== undefined) return known;
    const compiled = this.#compile(selector);
    this.#selectors.set(selector, compiled);
    const [first] = this.#selectors.keys();
    if (this.#selectors.size > selectorsMax && first !== undefined) this.#selectors.delete(first);
    return compiled;
  }

  #compile(selector: string): Compiled<T> {
    if (selector === "") return { test: () => true };
    try {
      let current: MatchGuard | undefined;
      const test = compileExpression(parseSelector(selector), this.#codec, (text, pattern, regexp) =>
        current?.(text, pattern, regexp),
      );
      return {
        test: (fields, guard) => {
          current = guard;
          return test(fields);
        },
      };
    } catch (error) {
      if (error instanceof FilterError) return { problem: error.why };
      throw error;
    }
  }
}

/** Selector fields of JWTs: `value.NAME` and `list.NAME`. */
export const ClaimFields = struct("claims", { value: map(str), list: map(list(str)) });

/** Selector fields of Kubernetes service accounts. */
export const ServiceAccountFields = struct("serviceAccount", {
  serviceaccount: struct("account", { namespace: str, name: str, uid: str }),
});

/** Selector fields of AWS IAM users and roles. */
export const IamFields = struct("iamEntity", {
  entity_name: str,
  entity_id: str,
  account_id: str,
  entity_path: str,
  entity_tags: map(str),
});
