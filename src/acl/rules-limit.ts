/**
 * Bounds the rules of a token outside the default namespace, because each agent that sees it compiles them.
 *
 * A write is checked against the rows that it links to. These can grow later, so resolving a token checks again.
 */
import { errorText } from "../domain/errors/code.ts";
import * as codes from "../domain/errors/codes.ts";
import { namespaceOf } from "../domain/namespaces.ts";
import { PermissionDeniedError, RpcError } from "../wire/rpc/method.ts";
import type { AclPolicy, AclRole, AclToken } from "../wire/structs/acl.ts";
import { fitsNamespace } from "./rules/namespace-rules.ts";
import { parseStoredRules } from "./rules/parse.ts";
import { syntheticPoliciesOf, type GrantHolder } from "./synthetic-policies.ts";

const rulesBytesMax = 128 * 1024;
/** Rules of this size compile in a few milliseconds. */
export const unslicedBytesMax = 8 * 1024;
/** Charged for each link, identity and templated policy. */
const grantBytes = 256;

const rulesLimitText = errorText(codes.rulesLimit, rulesBytesMax);

/** Looks up policies and roles by ID. Deleted ones grant nothing. */
export interface LinkedRows {
  policy(id: string): AclPolicy | undefined;
  role(id: string): AclRole | undefined;
}

type Holder = GrantHolder & Partial<Pick<AclToken, "Roles">>;

/** Throws `RpcError` for a policy that no token could have. */
export function checkPolicySize(namespace: string, policy: AclPolicy): void {
  if (namespace !== "" && grantBytes + policyBytes(policy) > rulesBytesMax) throw refusal();
}

/** Throws `RpcError` for a token or role above the limit. */
export function checkHolderSize(namespace: string, holder: Holder, rows: LinkedRows): void {
  if (namespace !== "" && isOversized(holder, rows)) throw refusal();
}

/** Refuses a token or role outside the default namespace that is too large, or whose grants reach beyond it. */
export function checkGrantsFit(namespace: string, holder: Holder, rows: LinkedRows): void {
  if (namespace === "") return;
  checkHolderSize(namespace, holder, rows);

  // Service identities always fit, and parsing hundreds of them is slow.
  const clusterWide = syntheticPoliciesOf({ ...holder, ServiceIdentities: null }).find(
    ({ rules }) => !parseStoredRules(rules).rules.every(fitsNamespace),
  );
  if (clusterWide === undefined) return;
  throw new RpcError(
    `The ${clusterWide.description} has permissions on the whole cluster, so it is allowed only in the default namespace`,
  );
}

/** Throws `PermissionDeniedError` for a token above the limit. Dropping some of its rules could drop a denial. */
export function requireBoundedRules(token: AclToken, rows: LinkedRows): void {
  if (namespaceOf(token) !== "" && isOversized(token, rows)) {
    throw new PermissionDeniedError(`${rulesLimitText}: shorten the policies of ${token.AccessorID}`);
  }
}

/** Reports whether a token's rules are compiled in slices. */
export function hasLongRules(token: AclToken, rows: LinkedRows): boolean {
  return namespaceOf(token) !== "" && isOversized(token, rows, unslicedBytesMax);
}

const refusal = (): RpcError => new RpcError(`${codes.quotaExceeded.text}: ${rulesLimitText}`);

/** Reads no further row once the limit is exceeded. */
function isOversized(holder: Holder, rows: LinkedRows, bytesMax = rulesBytesMax): boolean {
  let total = 0;
  for (const bytes of grantSizes(holder, rows)) {
    total += grantBytes + bytes;
    if (total > bytesMax) return true;
  }
  return false;
}

function* grantSizes(holder: Holder, rows: LinkedRows): Iterable<number> {
  for (const grants of [holder.ServiceIdentities, holder.TemplatedPolicies]) {
    for (const grant of grants ?? []) yield listBytes(grant?.Datacenters ?? null);
  }
  for (const identity of holder.NodeIdentities ?? []) yield identity?.Datacenter.length ?? 0;
  for (const { ID } of holder.Policies ?? []) {
    const policy = rows.policy(ID);
    yield policy === undefined ? 0 : policyBytes(policy);
  }
  for (const { ID } of holder.Roles ?? []) {
    const role = rows.role(ID);
    yield role?.Description.length ?? 0;
    if (role !== undefined) yield* grantSizes(role, rows);
  }
}

function policyBytes({ Rules, Description, Datacenters }: AclPolicy): number {
  return Rules.length + Description.length + listBytes(Datacenters);
}

function listBytes(names: readonly string[] | null): number {
  return names?.join().length ?? 0;
}
