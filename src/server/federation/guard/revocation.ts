/** Revokes a global token that the primary datacenter never had, and whose deletion it therefore cannot replicate. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { aclWrites, proposeAcl } from "../../../fsm/acl/acl-writes.ts";
import type { ServerContext } from "../../context.ts";
import { unlessRefused } from "../../refused.ts";

/** Deletes a foreign token locally. Also runs `forward`, in case the primary has it and has not been compared yet. */
export async function revokeForeignToken(
  { consensus, roundRequests }: ServerContext,
  accessor: string,
  forward?: () => Promise<unknown>,
): Promise<void> {
  const refusal = await proposeAcl(consensus, aclWrites.deleteTokens, { TokenIDs: [accessor] });
  unlessRefused(refusal, "Failed to apply token delete request: ");
  // Updates the list of held objects.
  void roundRequests?.tokens.request();
  await forward?.().catch((error: unknown) => {
    if (!hasCode(error, codes.aclNotFound)) throw error;
  });
}
