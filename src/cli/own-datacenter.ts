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

  const own = await orFail(readDatacenter(client), (reason) => `Error querying the agent: ${reason}`);
  if (own === undefined) {
    err(`Warning: -datacenter is ignored. An agent can ${action} only in its own datacenter.`);
  } else if (own !== wanted.toLowerCase()) {
    throw new CommandFailure(
      `Cannot ${action} in ${wanted}: the agent is in ${own}. Set -http-addr to an agent of ${wanted}.`,
    );
  }
}

async function readDatacenter(client: HttpClient): Promise<string | undefined> {
  try {
    return (await agentIdentity(client)).datacenter;
  } catch (error) {
    if (error instanceof StatusError) return undefined;
    throw error;
  }
}
