/** Agents do not tell the anonymous token that they have filtered a list, so its rules must. */
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { anonymousId } from "../../domain/well-known-names.ts";
import { authorize, tokenSelf } from "../acl/acl.ts";
import { explainAcl } from "../acl/explain.ts";
import type { HttpClient, ReadOptions } from "../http/http-client.ts";
import { problemOf } from "../http/problem.ts";

/** Reports whether a client without a token may miss keys below `prefix` unawares. Rejects like a request. */
export async function mayMissKeys(
  client: HttpClient,
  prefix: string,
  options: ReadOptions,
): Promise<boolean> {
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
