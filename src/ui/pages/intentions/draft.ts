/** Form state of an intention. */
import type { IntentionPermission } from "../../../client/mesh/rows.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import type { RawIntention } from "../../data/sources/intention.ts";
import { actionOf, type IntentionOutcome } from "../../model/mesh/intentions.ts";

export const pathKinds = ["PathExact", "PathPrefix", "PathRegex"] as const;
export const headerKinds = ["Present", "Exact", "Prefix", "Suffix", "Contains", "Regex"] as const;

export interface HeaderDraft {
  readonly name: string;
  readonly kind: (typeof headerKinds)[number];
  readonly value: string;
  readonly isInverted: boolean;
  readonly ignoresCase: boolean;
}

export const canIgnoreCase = (kind: HeaderDraft["kind"]): boolean => kind !== "Present" && kind !== "Regex";

export interface PermissionDraft {
  readonly action: "allow" | "deny";
  /** Match type; "" matches any path. */
  readonly pathKind: (typeof pathKinds)[number] | "";
  readonly path: string;
  /** Space-separated methods; "" matches all. */
  readonly methods: string;
  readonly headers: readonly HeaderDraft[];
  /** Raw JSON, including fields unknown to the form. */
  readonly raw: JsonRecord;
}

export interface IntentionDraft {
  readonly source: string;
  /** Peer cluster of the source; "" for the local cluster. */
  readonly peer: string;
  readonly destination: string;
  readonly description: string;
  readonly outcome: IntentionOutcome;
  readonly permissions: readonly PermissionDraft[];
}

export const firstPermission: PermissionDraft = {
  action: "allow",
  pathKind: "PathPrefix",
  path: "/",
  methods: "",
  headers: [],
  raw: {},
};

export const denyOthers: PermissionDraft = { ...firstPermission, action: "deny", pathKind: "", path: "" };

/** Reports if a permission matches every request. A JWT requirement is one more condition. */
export function matchesAll({ pathKind, path, methods, headers, raw }: PermissionDraft): boolean {
  const isAnyPath = pathKind === "" || (pathKind === "PathPrefix" && path === "/");
  return isAnyPath && methods.trim() === "" && headers.length === 0 && raw["JWT"] === undefined;
}

/** Adds a permission at the end, but ahead of a final one that denies all requests. */
export function withNewPermission(permissions: readonly PermissionDraft[]): readonly PermissionDraft[] {
  const last = permissions.at(-1);
  return last?.action === "deny" && matchesAll(last)
    ? permissions.toSpliced(-1, 0, firstPermission)
    : [...permissions, firstPermission];
}

export const firstHeader: HeaderDraft = {
  name: "",
  kind: "Exact",
  value: "",
  isInverted: false,
  ignoresCase: false,
};

export function intentionDraftOf(row: RawIntention): IntentionDraft {
  const rawRows = Array.isArray(row.raw["Permissions"]) ? (row.raw["Permissions"] as JsonRecord[]) : [];
  return {
    source: row.SourceName,
    peer: row.SourcePeer,
    destination: row.DestinationName,
    description: row.Description,
    outcome: actionOf(row),
    permissions: row.Permissions.map((permission, at) => permissionDraftOf(permission, rawRows[at] ?? {})),
  };
}

function permissionDraftOf({ Action, HTTP }: IntentionPermission, raw: JsonRecord): PermissionDraft {
  const pathKind = pathKinds.find((kind) => HTTP[kind] !== "") ?? "";
  return {
    action: Action === "allow" ? "allow" : "deny",
    pathKind,
    path: pathKind === "" ? "" : HTTP[pathKind],
    methods: HTTP.Methods.join(" "),
    headers: HTTP.Header.map((header) => {
      const kind = headerKinds.find((one) => one !== "Present" && header[one] !== "") ?? "Present";
      return {
        name: header.Name,
        kind,
        value: kind === "Present" ? "" : header[kind],
        isInverted: header.Invert,
        ignoresCase: header.IgnoreCase,
      };
    }),
    raw,
  };
}

/** Builds the request body, preserving the fields of `row` that the form does not know. */
export function intentionRequest(draft: IntentionDraft, row: RawIntention): JsonRecord {
  const { Action: _, Permissions: __, ...rest } = row.raw;
  const outcome =
    draft.outcome === "requests"
      ? { Permissions: draft.permissions.map(permissionRequest) }
      : { Action: draft.outcome };
  return { ...rest, Description: draft.description, ...outcome };
}

function permissionRequest({ action, pathKind, path, methods, headers, raw }: PermissionDraft): JsonRecord {
  const Methods = methods
    .toUpperCase()
    .split(/[\s,]+/u)
    .filter((name) => name !== "");
  const HTTP = {
    ...(pathKind === "" ? {} : { [pathKind]: path }),
    ...(headers.length === 0 ? {} : { Header: headers.map(headerRequest) }),
    ...(Methods.length === 0 ? {} : { Methods }),
  };
  const { Action: _, HTTP: __, ...rest } = raw;
  // The servers refuse a permission without a condition.
  return { Action: action, HTTP: Object.keys(HTTP).length === 0 ? { PathPrefix: "/" } : HTTP, ...rest };
}

function headerRequest({ name, kind, value, isInverted, ignoresCase }: HeaderDraft): JsonRecord {
  return {
    Name: name,
    [kind]: kind === "Present" ? true : value,
    ...(isInverted ? { Invert: true } : {}),
    ...(ignoresCase && canIgnoreCase(kind) ? { IgnoreCase: true } : {}),
  };
}
