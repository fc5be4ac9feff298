/** Declares the permissions of an RPC method. `src/acl/declared-checks.ts` executes them. */
import type { FieldOf } from "../schema/codec.ts";
import type { Permission } from "./permission.ts";

/**
 * The names that a permission must cover: the given one, `qualified` by a namespace; all with that
 * `prefix`; `some` name of the request's namespace; or some name `anywhere`.
 */
export type Extent = "qualified" | "prefix" | "some" | "anywhere";

/** A permission that a request, a row or a name needs. */
export interface Check<Subject> {
  readonly permission: Permission;
  /** Returns the resource's name. Absent for unnamed resources, such as `operator`. */
  readonly on?: (subject: Subject) => string;
  /** Default: that one name. */
  readonly extent?: Extent | undefined;
  /** Default: always. */
  readonly when?: (subject: Subject) => boolean;
}

/** All of them must pass, in order. */
export type Checks<Subject> = readonly Check<Subject>[];

export interface Access<Request> {
  /** Checked on the request, before the handler runs. */
  readonly requires?: Checks<Request>;
  /** Checked by the handler, on each row that it returns or changes. */
  readonly checks?: Checks<never>;
  /** The reason that the method needs no permission. */
  readonly open?: string;
  /** The reason that hand-written code decides, and the permissions that the references list for it. */
  readonly custom?: { readonly reason: string; readonly permissions: readonly Permission[] };
}

/** Adds a short form for one required permission. `on` is the request's field that names the resource. */
export type DeclaredAccess<Request> =
  | Access<Request>
  | {
      readonly requires: Permission;
      readonly on?: FieldOf<Request, string>;
      readonly checks?: Checks<never>;
    };

export function normalizeAccess<Request>(declared: DeclaredAccess<Request>): Access<Request> {
  if (typeof declared.requires !== "string") return declared as Access<Request>;
  const { requires: permission, checks = [] } = declared;
  const field = "on" in declared ? declared.on : undefined;
  if (field === undefined) return { requires: [{ permission }], checks };
  return { requires: [{ permission, on: (request) => request[field] as string }], checks };
}

/** Lists the required permissions, or else those of the rows. Omits `key:list`, which everybody has by default. */
export function listedPermissions({
  requires = [],
  checks = [],
  custom,
}: Access<never>): readonly Permission[] {
  const required = requires.filter(({ permission }) => permission !== "key:list");
  const listed = required.length > 0 ? required : checks;
  return custom?.permissions ?? [...new Set(listed.map(({ permission }) => permission))];
}
