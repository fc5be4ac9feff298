/**
 * Limits the size of rows in a namespace with a quota. A quota counts rows, so it bounds memory and CPU time only
 * together with these limits. They apply before a proposal, and only to growth: larger rows can still be updated.
 */
import * as codes from "../../domain/errors/codes.ts";
import { getOwnCheck, getService } from "../../state/catalog/tables.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { detachString } from "../../lib/text/detach-string.ts";
import { virtualIpTag } from "../../domain/virtual-ip-tag.ts";

const kibibytesMax = {
  "a service": 32,
  // Each check of the service repeats them.
  "the name and tags of a service": 8,
  "a check": 4,
  "a session": 16,
  "a token or role": 64,
  // Each target of a discovery chain repeats them.
  "the name of a config entry": 1,
  "the options of a discovery chain": 1,
  "a config entry": 128,
  "an auth method": 32,
  "a binding rule": 4,
} as const;
const outputLengthMax = 8 * 1024;
const registeredChecksMax = 256;
/** Charged for each list item, and for each field that is set. */
const valueBytes = 32;

export function quotaOf(scope: Scope): NamespaceQuota | undefined {
  return scope.namespace === "" ? undefined : (namespaces.get(scope, scope.namespace)?.Quota ?? undefined);
}

export function limitError(subject: string, limit: string): RpcError {
  return new RpcError(
    `${codes.quotaExceeded.text}: in a namespace with a quota, ${subject} may have ${limit}`,
  );
}

/** No struct has more fields, so the keys of a larger object are data. */
const structFieldsMax = 48;

export function sizeOf(value: unknown): number {
  if (!value) return 0;
  if (typeof value === "string" || value instanceof Uint8Array) return valueBytes + value.length;
  if (typeof value !== "object") return valueBytes;
  if (Array.isArray(value))
    return value.reduce<number>((sum, item) => sum + Math.max(valueBytes, sizeOf(item)), 0);
  const fields = Object.entries(value);
  let size = 0;
  for (const [key, field] of fields)
    size += sizeOf(field) + (fields.length > structFieldsMax || key.length > valueBytes ? sizeOf(key) : 0);
  return size;
}

/** Fields up to this size may change in a row above its limit. */
const smallFieldBytes = 256;

/** Compares each field, since a stored row has more, such as its indexes. By totals, each update could add as much. */
export function growsLargeField(before: unknown, after: unknown): boolean {
  if (typeof after !== "object" || after === null) return sizeOf(after) > sizeOf(before);
  const stored = new Map<string, unknown>(Object.entries(before ?? {}));
  return Object.entries(after).some(
    ([name, field]) => sizeOf(field) > Math.max(smallFieldBytes, sizeOf(stored.get(name))),
  );
}

/** Throws `RpcError`. */
export function checkRowSize(
  scope: Scope,
  subject: keyof typeof kibibytesMax,
  { before, after }: Readonly<Record<"before" | "after", unknown>>,
): void {
  if (quotaOf(scope) === undefined) return;
  const size = sizeOf(after);
  if (size > kibibytesMax[subject] * 1024 && growsLargeField(before, after))
    throw limitError(subject, `${kibibytesMax[subject]} KiB`);
}

/** Throws `RpcError`. */
export function checkServiceSize(scope: Scope, node: string, after: NodeService): void {
  if (quotaOf(scope) === undefined) return;
  const before = getService(scope, node, after.ID);
  checkRowSize(scope, "the name and tags of a service", {
    before: [before?.Service, before?.Tags],
    after: [after.Service, after.Tags],
  });
  checkRowSize(scope, "a service", {
    before: before && splitVirtualIp(before),
    after: splitVirtualIp(after),
  });
}

/** Moves the address that servers assign to a field of its own. */
function splitVirtualIp(service: NodeService): object {
  const { [virtualIpTag]: VirtualIp, ...TaggedAddresses } = service.TaggedAddresses ?? {};
  return { ...service, TaggedAddresses, VirtualIp };
}

/** Truncates the output, since a refusal would hide a failure. Throws `RpcError` for a large definition. */
export function limitCheck(scope: Scope, check: HealthCheck): HealthCheck {
  if (quotaOf(scope) === undefined) return check;
  const before = getOwnCheck(scope, check.Node, check.CheckID);
  const derived = { Status: "", Output: "", ServiceTags: null };
  checkRowSize(scope, "a check", { before: { ...before, ...derived }, after: { ...check, ...derived } });
  if (check.Output.length <= outputLengthMax) return check;
  return {
    ...check,
    Output: detachString(check.Output.slice(0, outputLengthMax).replace(/\p{Surrogate}$/u, "")),
  };
}

export function newChecksError(scope: Scope, count: number): RpcError | undefined {
  return count > registeredChecksMax && quotaOf(scope) !== undefined
    ? limitError("a registration", `${registeredChecksMax} new checks`)
    : undefined;
}

/** Throws `RpcError`. Stored checks do not count, since an agent syncs a service with all of its checks. */
export function checkRegisteredChecks(scope: Scope, { Node, Checks }: RegisterRequest): void {
  if (Checks === null || Checks.length <= registeredChecksMax) return;
  const added = Checks.filter((check) => getOwnCheck(scope, Node, check?.CheckID ?? "") === undefined);
  const error = newChecksError(scope, added.length);
  if (error !== undefined) throw error;
}

/** Applies the limits to a completed registration. */
export function limitRegistration<Body extends RegisterRequest>(scope: Scope, body: Body): Body {
  if (quotaOf(scope) === undefined) return body;
  const { Node, Service, Checks } = body;
  if (Service !== null) checkServiceSize(scope, Node, Service);
  return { ...body, Checks: Checks?.map((check) => check && limitCheck(scope, check)) ?? null };
}
