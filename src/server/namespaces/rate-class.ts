/**
 * Divides a namespace's requests into classes that each get its whole rate.
 *
 * Anybody can cause lookups through DNS, with the agent's token. They must not use up the rate of the namespace's
 * writes, nor that of its own tokens' lookups. Likewise, no other request holds up the results of external checks.
 */
import { txnApply } from "../../wire/rpc/methods.ts";
import type { TxnRequest } from "../../wire/txn/structs.ts";

export type RateClass = "member-lookup" | "guest-lookup" | "check-results" | "other";

const discoveryMethod = /^(?:Catalog\.|Health\.|Internal\.ServiceGateways)/u;

/** `isMember`: the token belongs to the namespace. */
export function rateClassOf(
  { name, kind }: { readonly name: string; readonly kind: string },
  request: unknown,
  { isMember }: { readonly isMember: boolean },
): RateClass {
  if (name === txnApply.name && writesChecks(request as TxnRequest)) return "check-results";
  if (kind === "write" || !discoveryMethod.test(name)) return "other";
  return isMember ? "member-lookup" : "guest-lookup";
}

function writesChecks({ Ops }: TxnRequest): boolean {
  return (
    Ops !== null &&
    Ops.some(({ Check }) => Check !== null) &&
    Ops.every(({ KV }) => KV === null || KV.Verb.startsWith("check-"))
  );
}
