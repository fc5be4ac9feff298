/** Addresses a write to its target's datacenter and namespace. */
import { call } from "../../client/http/api.ts";
import { isTransient, problemOf } from "../../client/http/problem.ts";
import { openWebClient } from "../../client/http/web-client.ts";
import { pickOf } from "../../client/json/derive.ts";
import * as wireAcl from "../../wire/structs/acl-requests.ts";
import * as wireOperator from "../../wire/structs/operator.ts";
import { readLogin } from "../data/sources/login.ts";
import { RefusedWrite, type Identity, type WriteAgent, ifServersAnswer } from "./writer.ts";
import { isUnknownMethod } from "../../domain/errors/match.ts";

export interface PageScope {
  /** Base URL of the serving agent. */
  readonly address: string;
  readonly token: string;
  readonly aclsEnabled: boolean;
  readonly agentDatacenter: string;
  readonly datacenter: string;
  /** "" if the page's address names none. */
  readonly namespace: string;
}

/** Returns the namespace that a write names; "" for none. */
export function namespaceOf({ namespace }: Identity, pageNamespace: string): string {
  return namespace === null ? "" : namespace || pageNamespace;
}

/** Is equal for targets that one client can write. */
export function scopeKeyOf(identity: Identity): string {
  return JSON.stringify({ ...identity, name: "" });
}

/**
 * Returns the client for a target. Rejects with `RefusedWrite` if the write would reach a namesake instead.
 * `onWrite` precedes each request that may write, and withholds it by throwing.
 */
export async function openScope(
  page: PageScope,
  identity: Identity,
  onWrite: () => void,
): Promise<WriteAgent> {
  const { address, token, aclsEnabled, datacenter } = page;
  if (identity.peer) throw new RefusedWrite("imported");
  if (identity.reach === "agent" && datacenter !== page.agentDatacenter) {
    throw new RefusedWrite("otherDatacenter");
  }

  // A request without a namespace uses the token's, which a login may have changed under a draft.
  const namespace = namespaceOf(identity, page.namespace);
  if (namespace === "" && identity.namespace !== null && aclsEnabled && token !== "") {
    const reading = readLogin(openWebClient({ address, token, datacenter }));
    const login = (await (identity.reach === "agent" ? ifServersAnswer(reading) : reading))?.value;
    if ((login?.Namespace || "default") !== "default") throw new RefusedWrite("otherNamespace");
  }

  // A secondary datacenter's replicas lag, and have indexes of their own.
  const target = identity.reach === "global" ? await readPrimary(page, datacenter) : datacenter;
  const mayDiffer = identity.usesAgentPrimary && datacenter !== page.agentDatacenter;
  if (mayDiffer && target !== (await readPrimary(page, page.agentDatacenter))) {
    throw new RefusedWrite("otherDatacenter");
  }

  const client = openWebClient({
    address,
    token,
    datacenter: target,
    namespace: namespace || undefined,
  });
  return client.through((transport) => ({
    send: async (request) => {
      if (request.method !== "GET") onWrite();
      return transport.send(request);
    },
    close: () => transport.close(),
  })) as WriteAgent;
}

const toAclSource = pickOf(wireAcl.AclReplicationStatus, { SourceDatacenter: true });
const toPrimary = pickOf(wireOperator.ReplicationPause, { PrimaryDatacenter: true });

/**
 * Asks a datacenter for its primary, which need not be that of the serving agent. Returns the datacenter itself if it
 * names none; its servers then forward the write.
 */
async function readPrimary({ address, token, aclsEnabled }: PageScope, datacenter: string): Promise<string> {
  const agent = openWebClient({ address, token, datacenter });
  try {
    // The first route needs ACLs but no permission. The second would need operator:read.
    const primary = aclsEnabled
      ? (await call(agent, "GET /v1/acl/replication", { to: toAclSource })).SourceDatacenter
      : (await call(agent, "GET /v1/operator/replication", { to: toPrimary })).PrimaryDatacenter;
    return primary || datacenter;
  } catch (error) {
    const problem = problemOf(error);
    if (problem === undefined || (isTransient(problem) && !isUnknownMethod(error))) throw error;
    return datacenter;
  }
}
