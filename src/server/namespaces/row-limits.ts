/**
 * Limits the size of rows in a namespace with a quota. A quota counts rows, so it bounds memory and CPU time only
 * together with these limits. They apply before a proposal, and only to growth: larger rows can still be updated.
 */
import * as codes from "../../domain/errors/codes.ts";
import { kibibytesMax, outgrowsLimit } from "../../wire/namespaces/row-size.ts";
import { getOwnCheck, getService } from "../../state/catalog/tables.ts";
import { namespaces } from "../../state/namespaces/table.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { NodeService } from "../../wire/definitions/service.ts";
import type { NamespaceQuota } from "../../wire/namespaces/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { detachString } from "../../lib/text/detach-string.ts";
import { virtualIpTag } from "../../domain/virtual-ip-tag.ts";
import { cutText } from "../../lib/text/characters.ts";

const outputLengthMax = 8 * 1024;
const registeredChecksMax = 256;

export function quotaOf(scope: Scope): NamespaceQuota | undefined {
  return scope.namespace === "" ? undefined : (namespaces.get(scope, scope.namespace)?.Quota ?? undefined);
}

export function limitError(subject: string, limit: string): RpcError {
  return new RpcError(
    `${codes.quotaExceeded.text}: in a namespace with a quota, ${subject} may have ${limit}`,
  );
}

/** Throws `RpcError`. */
export function checkRowSize(
  scope: Scope,
  subject: keyof typeof kibibytesMax,
  change: Readonly<Record<"before" | "after", unknown>>,
): void {
  if (quotaOf(scope) === undefined) return;
  if (outgrowsLimit(subject, change)) throw limitError(subject, `${kibibytesMax[subject]} KiB`);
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
    Output: detachString(cutText(check.Output, outputLengthMax)),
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
