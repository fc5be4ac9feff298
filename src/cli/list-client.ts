/** HTTP client of the commands that list. Agents omit the items that a token may not read, and still return 200. */
import type { HttpClient } from "../client/http/http-client.ts";
import { mayBeFiltered } from "../client/http/indexed-read.ts";
import { clientOf, clientSettings, type ConnectContext } from "./client-flags.ts";
import type { CliHost } from "./host.ts";

const filteredWarning = "Warning: the result may be incomplete: ACLs hide some items from this token.";
const anonymousWarning =
  "Warning: the result may be incomplete: ACLs deny by default, and no token was given. Set -token or CONSUL_HTTP_TOKEN.";

/**
 * Like `connect`, but warns once, when the command ends, if ACLs may have filtered a reply.
 *
 * Without a token, the agent's default token may well read everything. That warning therefore goes only to a terminal.
 */
export async function connectForList(
  context: ConnectContext & { readonly host: Pick<CliHost, "stderr"> },
  advice = "",
): Promise<HttpClient> {
  let isFiltered = false;
  const client: HttpClient = clientOf(context, await clientSettings(context), (reply) => {
    // 404 is an empty list of keys.
    if (reply.status === 200 || reply.status === 404) isFiltered ||= mayBeFiltered(client, reply);
  });
  context.defer(() => {
    if (!isFiltered) return;
    if (!client.isAnonymous) context.err(filteredWarning + advice);
    else if (context.host.stderr.isTerminal === true) context.err(anonymousWarning + advice);
  });
  return client;
}
