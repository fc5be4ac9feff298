/** Guards writes whose route ignores `?dc=`, and would change a namesake in the agent's datacenter. */
import { agentIdentity } from "../client/agent/agent.ts";
import { StatusError } from "../client/http/errors.ts";
import type { HttpClient } from "../client/http/http-client.ts";
import { CommandFailure, orFail, type CommandContext } from "./command.ts";

/** Rejects if `-datacenter` is not the agent's. Only warns if the token lacks `agent:read`. */
export async function requireOwnDatacenter(
  { err }: Pick<CommandContext, "err">,
  client: HttpClient,
  action: string,
): Promise<void> {
  const wanted = client.datacenter;
  if (wanted === undefined) return;

  const own = await readDatacenter(client);
  if (own === undefined) {
    err(ignoredFlagWarning(action));
  } else if (own !== wanted.toLowerCase()) {
    throw new CommandFailure(
      `Cannot ${action} in ${wanted}: the agent is in ${own}. Set -http-addr to an agent of ${wanted}.`,
    );
  }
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

/** Returns undefined if the agent refuses to say. */
async function readDatacenter(client: HttpClient): Promise<string | undefined> {
  const identity = agentIdentity(client).catch((error: unknown) => {
    if (!(error instanceof StatusError)) throw error;
  });
  return (await orFail(identity, (reason) => `Error querying the agent: ${reason}`))?.datacenter;
}
