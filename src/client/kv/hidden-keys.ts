/** Finds out if a listing is complete. Agents do not report filtering to the anonymous token, so its rules decide. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { anonymousId } from "../../domain/well-known-names.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { authorize, tokenSelf } from "../acl/acl.ts";
import { explainAcl } from "../acl/explain.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { problemOf } from "../http/problem.ts";
import type { ItemListing } from "./withheld-item.ts";

/** Reports whether ACLs have kept keys out of the listing of `prefix`. */
export async function hidesKeys(
  client: HttpClient,
  { prefix, listing }: { readonly prefix: string; readonly listing: Pick<ItemListing, "header"> },
  options: ReadOptions = {},
): Promise<"yes" | "no" | "maybe"> {
  if (listing.header("x-consul-results-filtered-by-acls") === "true") return "yes";
  const defaultPolicy = listing.header("x-consul-default-acl-policy");
  if (!client.isAnonymous || defaultPolicy === undefined) return "no";

  const mayMiss = await mayMissKeys(client, prefix, options).catch((error: unknown) => {
    if (!(error instanceof ProconsulError)) throw error;
    // A proxy or `block_endpoints` may refuse the ACL routes.
    return defaultPolicy === "deny";
  });
  return mayMiss ? "maybe" : "no";
}

/** Reports whether a client without a token may miss keys below `prefix` unawares. Rejects like a request. */
async function mayMissKeys(client: HttpClient, prefix: string, options: ReadOptions): Promise<boolean> {
  try {
    // Filtering is reported to the agent's default token.
    if ((await tokenSelf(client, options)).AccessorID !== anonymousId) return false;
  } catch (error) {
    if (hasCode(error, codes.aclDisabled)) return false;
    if (problemOf(error)?.kind !== "denied" && problemOf(error)?.kind !== "missing") throw error;
  }

  try {
    const query = {
      kind: "right",
      right: "key:read",
      name: prefix,
      isPrefix: true,
      accessor: undefined,
    } as const;
    return (await explainAcl(client, query, options)).Allowed !== "yes";
  } catch (error) {
    if (problemOf(error)?.kind !== "absent") throw error;
  }

  // Consul decides only on the prefix itself, and does not reveal a rule for a longer one.
  const [isAllowed] = await authorize(
    client,
    [{ Resource: "key", Access: "read", Segment: prefix }],
    options,
  );
  return isAllowed !== true;
}
