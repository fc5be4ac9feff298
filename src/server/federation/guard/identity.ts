/** Tells a primary datacenter from one that was built anew under its name. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { anonymousSecret } from "../../../acl/access.ts";
import { aclTokenRead } from "../../../wire/rpc/acl-methods.ts";
import { connectCaRoots } from "../../../wire/rpc/connect-ca-methods.ts";
import type { Rpc } from "../../../wire/rpc/method.ts";
import { AclTokenGetRequest } from "../../../wire/structs/acl-requests.ts";
import { DCSpecificRequest } from "../../../wire/structs/common.ts";

export interface PrimaryIdentity {
  /** The origin of the primary's history ID; "" if its servers do not report one. */
  readonly origin: string;
  /** The result of `fetchBootstrapId`, which Consul can provide too. */
  readonly bootstrapId: string;
}

/** A bootstrap ID that has vanished counts as changed: the first leader of a new cluster has not stored one yet. */
export function isRebuilt(known: PrimaryIdentity, current: PrimaryIdentity): boolean {
  if (known.origin !== "" && current.origin !== "") return known.origin !== current.origin;
  return known.bootstrapId !== "" && known.bootstrapId !== current.bootstrapId;
}

const absenceCodes = [codes.aclDisabled, codes.aclNotFound, codes.caInitializing, codes.connectOff];

/**
 * Returns a value that a cluster's first leader chooses, and that upgrades and snapshots keep: the creation time of the
 * anonymous token, or without ACLs the trust domain. Returns "" if there is neither. Needs no permission.
 */
export async function fetchBootstrapId(
  primary: Rpc,
  Datacenter: string,
  signal: AbortSignal,
): Promise<string> {
  const request = AclTokenGetRequest.make({ Datacenter, TokenID: anonymousSecret, TokenIDType: "secret" });
  const anonymous = (await primary.call(aclTokenRead, request, signal).catch(ignoreAbsence))?.Token ?? null;
  if (anonymous !== null) return String(anonymous.CreateTime);
  const roots = primary.call(connectCaRoots, DCSpecificRequest.make({ Datacenter }), signal);
  return (await roots.catch(ignoreAbsence))?.TrustDomain ?? "";
}

function ignoreAbsence(error: unknown): undefined {
  if (!hasCode(error, ...absenceCodes)) throw error;
}
