import type { HttpClient } from "../../../client/http/http-client.ts";
import { readTokenFile } from "../../../client/http/settings.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { parseIp, renderIp } from "../../../lib/ip.ts";
import { clientFlags, clientOf, clientSettings } from "../../client-flags.ts";
import { stringFlag } from "../../../lib/go/flag-table.ts";
import type { CommandContext } from "../../command.ts";
import { formatFlag } from "../../output/format.ts";

export const managerFlags = {
  ...clientFlags,
  format: formatFlag,
  "config-dir": stringFlag("Directory with management.token.", { initial: "/etc/proconsul.d" }),
};

function isLoopback(host: string): boolean {
  const ip = parseIp(host);
  return ip === undefined ? host === "localhost" : /^(?:127\.|::1$)/u.test(renderIp(ip));
}

/** `advice` explains why the client has no token. `tokenFile` is the stored token that it found. */
export async function connectAsManager(
  context: CommandContext<typeof managerFlags>,
): Promise<{ readonly client: HttpClient; readonly advice: string; readonly tokenFile?: string }> {
  const settings = await clientSettings(context);
  const { endpoint } = settings;
  const isLocal = endpoint.kind === "unix" || isLoopback(endpoint.host);
  if (settings.token !== "") return { client: clientOf(context, settings), advice: "" };
  if (!isLocal) {
    return { client: clientOf(context, settings), advice: "\nNo token was sent. Pass -token-file." };
  }
  const path = `${context.flags["config-dir"]}/management.token`;
  try {
    const token = await readTokenFile(path, context.host.files);
    return { client: clientOf(context, { ...settings, token }), advice: "", tokenFile: path };
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    const advice = `\nNo token was sent (${error.message}). Pass -config-dir or -token-file, or put the management token in ${path}.`;
    return { client: clientOf(context, settings), advice };
  }
}
