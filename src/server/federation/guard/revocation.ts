/** Revokes a global token that the primary datacenter never had, and whose deletion it therefore cannot replicate. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import type { Caller, ServerContext } from "../../context.ts";
import { unlessRefused } from "../../refused.ts";
import { aclStamp } from "../../change-stamp.ts";

/** Deletes a foreign token locally. Also runs `forward`, in case the primary has it and has not been compared yet. */
export async function revokeForeignToken(
  server: ServerContext,
  accessor: string,
  { caller, forward }: { readonly caller: Caller; readonly forward: (() => Promise<unknown>) | undefined },
): Promise<void> {
  const body = { TokenIDs: [accessor], Stamp: aclStamp(server, { caller }) };
  const refusal = await proposeAcl(server.consensus, aclWrites.deleteTokens, body);
  unlessRefused(refusal, "Failed to apply token delete request: ");
  // Updates the list of held objects.
  void server.roundRequests?.tokens.request();
  await forward?.().catch((error: unknown) => {
    if (!hasCode(error, codes.aclNotFound)) throw error;
  });
}
