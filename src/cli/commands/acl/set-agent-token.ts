/** `acl set-agent-token`: sets a token on a running agent. */
import { aclRead, aclTokens } from "../../../client/acl/store.ts";
import {
  agentTokenUses,
  readOwnToken,
  setAgentToken,
  type AgentTokenUse,
} from "../../../client/acl/tokens.ts";
import type { HttpClient, ReadOptions } from "../../../client/http/http-client.ts";
import { RequestTimeout } from "../../../client/http/request-timeout.ts";
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode } from "../../../domain/errors/match.ts";
import { quoteGo } from "../../../lib/go/quote.ts";
import { clientFlags, clientOf, clientSettings, serverFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { loadToken, sourceName } from "../../data-source.ts";
import { warnOfOtherDatacenter } from "../../own-datacenter.ts";
import { agentSecurity } from "../../../client/agent/security.ts";

const uuidPattern = /^[\da-f-]{36}$/iu;
/** A token can be set without servers, so the check before the write does not wait long for them. */
const accessorCheckMs = 2_000;
const accessorProblem = "this is the AccessorID of a token. The agent needs the SecretID.";

function isUse(word: string): word is AgentTokenUse {
  return Object.hasOwn(agentTokenUses, word);
}

/** Reports whether the servers refuse the client's own token. False if they do not respond. */
function isUnknown(client: HttpClient, options: ReadOptions = {}): Promise<boolean> {
  return readOwnToken(client, options).then(
    () => false,
    (error: unknown) => hasCode(error, codes.aclNotFound),
  );
}

/** Reports whether `text` is an AccessorID rather than a SecretID. False if the caller cannot read the token. */
async function isAccessor(client: HttpClient, text: string, options: ReadOptions = {}): Promise<boolean> {
  if (!uuidPattern.test(text)) return false;
  const found = await aclRead(client, aclTokens, { ...options, key: text }).catch(() => undefined);
  return found !== undefined && found.SecretID !== text;
}

export const setAgentTokenCommand = defineCommand({
  usage: "acl set-agent-token [options] TYPE TOKEN",
  writes: "cluster",
  about: `Sets an ACL token on a running agent.

    $ {program} acl set-agent-token agent @agent.token

The token is lost on restart unless enable_token_persistence is set. TOKEN may be "@" and a file name, or
"-" for standard input. "" clears the token.

TYPE selects what the agent uses the token for:

    default      requests without a token
    dns          DNS queries; falls back to the default token
    agent        internal operations, such as anti-entropy; falls back to
                 the default token
    recovery     access to this agent while the servers are unreachable
    replication  ACL replication from the primary datacenter
    config_file_service_registration
                 services and checks in configuration files that have no
                 token of their own`,
  flags: { ...clientFlags, ...serverFlags },
  run: async (context) => {
    const [type, text, ...rest] = context.args;
    if (type === undefined) throw new CommandFailure("Error! Missing TYPE and TOKEN arguments");
    if (text === undefined) {
      throw new CommandFailure(
        isUse(type) ? "Error! Missing TOKEN argument" : "Error! MISSING TYPE argument",
      );
    }
    if (rest.length > 0) {
      throw new CommandFailure(`Error! Too many arguments: expected 2 got ${context.args.length}`);
    }

    const token = await loadToken(context.host, text, "Error! ");
    if (token === "" && text !== "") {
      context.err(`Warning: ${sourceName(text)} is empty: the token is cleared`);
    }
    if (!isUse(type)) throw new CommandFailure("Unknown token type");

    const settings = await clientSettings(context);
    const client = clientOf(context, settings);
    const { tokenFile: _, ...others } = settings;
    const bearer = clientOf(context, { ...others, token });
    if (type !== "recovery" && uuidPattern.test(token)) {
      using timeout = new RequestTimeout(context.host.clock, undefined, accessorCheckMs);
      const { signal } = timeout;
      // In this order, a valid secret never appears in a URL.
      if ((await isUnknown(bearer, { signal })) && (await isAccessor(client, token, { signal }))) {
        throw new CommandFailure(`Error! The token was not set: ${accessorProblem}`);
      }
    }

    await warnOfOtherDatacenter(context, client, "set a token");
    const set = setAgentToken(client, type, token);
    await orFail(set, (reason) => `Failed to set ACL token ${quoteGo(type)}: ${reason}`);
    context.out(`ACL token ${quoteGo(type)} set successfully`);

    if (token === "" || type === "recovery") return 0;
    if (!(await isUnknown(bearer))) {
      const points = type === "agent" ? await agentSecurity(client).catch(() => []) : [];
      const point = points.find(({ Name, Open }) => Name === "agent token" && Open);
      if (point !== undefined) context.err(context.inline(`Warning: ${point.Fact}. Run ${point.Remedy}.`));
      return 0;
    }

    if (await isAccessor(client, token)) context.err(`Warning: ${accessorProblem}`);
    // A secondary datacenter knows its replication token only after the first round.
    else if (type !== "replication") context.err("Warning: the servers know no token with this SecretID.");
    return 0;
  },
});
