/** Removes one of the agent's services or checks from the catalog. */
import * as codes from "../domain/errors/codes.ts";
import { hasCode, isNamespaceGone } from "../domain/errors/match.ts";
import { PermissionDeniedError, type Rpc } from "../wire/rpc/method.ts";
import { catalogDeregister } from "../wire/rpc/methods.ts";
import { inNamespace } from "../wire/rpc/namespaces.ts";
import { DeregisterRequest } from "../wire/structs/catalog.ts";
import { splitQualifiedId } from "../domain/qualified-name.ts";
import type { AgentCause } from "../domain/removal-causes.ts";

interface Removal {
  readonly node: { readonly datacenter: string; readonly nodeName: string };
  readonly field: "ServiceID" | "CheckID";
  readonly localId: string;
  /** The token of the request that removed the row, if any. */
  readonly removalToken: string | undefined;
  readonly agentToken: string;
  readonly cause: AgentCause | undefined;
}

/**
 * Sends the caller's token first, so that the servers record an author whom they have verified. Falls back to the
 * agent's, since the caller's may have been revoked, or may not cover a sidecar. A missing row is no error.
 */
export async function deregisterRow(rpc: Rpc, removal: Removal): Promise<void> {
  const { node, field, localId, agentToken, removalToken: Token = agentToken } = removal;
  const { Namespace: namespace, Name: id } = splitQualifiedId(localId);
  const request = DeregisterRequest.make({
    Datacenter: node.datacenter,
    Node: node.nodeName,
    Token,
    Cause: removal.cause,
    [field]: id,
  });
  try {
    await rpc.call(inNamespace(catalogDeregister, namespace), request);
  } catch (error) {
    // A registration in flight may still add an unknown row. The node's writer can log a removal that follows it.
    const isUnknown = hasCode(error, codes.unknownService, codes.unknownCheck);
    if (Token !== agentToken && (isUnknown || error instanceof PermissionDeniedError)) {
      return deregisterRow(rpc, { ...removal, removalToken: undefined });
    }
    if (!isUnknown && !isNamespaceGone(error)) throw error;
  }
}
