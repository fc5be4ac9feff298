/** Guards writes whose route ignores `?dc=`, and would change a namesake in the agent's datacenter. */
import { agentIdentity, agentServicesDatacenter } from "../client/agent/agent.ts";
import { unlessStatusError } from "../client/http/errors.ts";
import type { HttpClient } from "../client/http/http-client.ts";
import { statusPeers } from "../client/operator/status.ts";
import * as codes from "../domain/errors/codes.ts";
import { hasCode } from "../domain/errors/match.ts";
import { CommandFailure, orFail, type CommandContext } from "./command.ts";

/** Rejects if `-datacenter` is certainly not the agent's. Only warns if nothing tells. */
export async function requireOwnDatacenter(
  { err }: Pick<CommandContext, "err">,
  client: HttpClient,
  action: string,
): Promise<void> {
  const wanted = client.datacenter?.toLowerCase();
  if (wanted === undefined) return;

  const own = await readDatacenter(client);
  if (own === wanted) return;
  if (own === undefined && !(await hasOtherServers(client, wanted))) return err(ignoredFlagWarning(action));
  throw new CommandFailure(
    `Cannot ${action} in ${wanted}: the agent is in ${own ?? "another datacenter"}. Set -http-addr to an agent of ${wanted}.`,
  );
}

/** Only warns, for a write that scripts already make with another `-datacenter`, and that removes nothing. */
export async function warnOfOtherDatacenter(
  { err }: Pick<CommandContext, "err">,
  client: HttpClient,
  action: string,
): Promise<void> {
  const wanted = client.datacenter?.toLowerCase();
  if (wanted !== undefined && wanted !== (await readDatacenter(client))) err(ignoredFlagWarning(action));
}

function ignoredFlagWarning(action: string): string {
  return `Warning: -datacenter is ignored. An agent can ${action} only in its own datacenter.`;
}

/** Needs `agent:read`, or `service:read` on one of the agent's services. Returns undefined without both. */
async function readDatacenter(client: HttpClient): Promise<string | undefined> {
  const identity = await tryQuery(agentIdentity(client));
  return identity?.datacenter ?? (await tryQuery(agentServicesDatacenter(client)));
}

/** Reports whether the servers of `wanted` are certainly not the agent's. Needs no permission. */
async function hasOtherServers(client: HttpClient, wanted: string): Promise<boolean> {
  const own = (await tryQuery(statusPeers(client, undefined))) ?? [];
  if (own.length === 0) return false;

  const isDisjoint = statusPeers(client, wanted).then(
    (peers) => peers.length > 0 && !peers.some((address) => own.includes(address)),
    (error: unknown) => {
      if (hasCode(error, codes.noPathToDatacenter) || hasCode(error, codes.datacenterDown)) return true;
      throw error;
    },
  );
  return (await tryQuery(isDisjoint)) === true;
}

/** Returns undefined if the agent responds with an error. Rejects with `CommandFailure` if it does not respond. */
function tryQuery<Value>(reading: Promise<Value>): Promise<Value | undefined> {
  return orFail(unlessStatusError(reading), (reason) => `Error querying the agent: ${reason}`);
}
