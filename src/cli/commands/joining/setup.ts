/** The common part of `cluster init` and `cluster join`, whose work the composition root provides. */
import { optionalBoolFlag, optionalStringFlag } from "../../../lib/go/flag-table.ts";
import { orFail, type CommandContext } from "../../command.ts";
import type { SetupContext, SetupResult } from "../../host.ts";
import { formatFlag, isJsonWanted, printJson } from "../../output/format.ts";

export const machineFlags = {
  node: optionalStringFlag("Node name. Defaults to the host name up to its first dot, in lowercase.", "name"),
  bind: optionalStringFlag(
    "Address or address template for traffic between agents. Detected by default.",
    "address",
  ),
  advertise: optionalStringFlag(
    "Address at which other agents reach this one, if it differs from -bind.",
    "address",
  ),
  https: optionalBoolFlag(
    "On a server, serves the API and the web UI over HTTPS at its address, on port 8501.",
  ),
  "config-dir": optionalStringFlag(
    "Directory for the configuration. With the Linux package: /etc/proconsul.d.",
    "path",
  ),
  "data-dir": optionalStringFlag(
    "The agent's data directory. With the Linux package: /var/lib/proconsul.",
    "path",
  ),
  format: formatFlag,
};

export const machineHelp = `With the Linux package, run it as root: it starts the systemd unit, and returns when the node is healthy.
Elsewhere, give -config-dir and -data-dir: it then prints the command that starts the agent.
Your own files in the directory apply too, such as one with other ports. If it is interrupted, run it again.
On a member, it applies a new -bind or -advertise, and changes nothing else that works.`;

/** With `-format=json`, the progress goes to standard error. */
export async function runSetup(
  {
    host,
    flags,
    out,
    err,
  }: SetupContext & Pick<CommandContext, "err"> & { readonly flags: { readonly format: string } },
  setUp: (context: SetupContext) => Promise<SetupResult>,
): Promise<number> {
  const isJson = isJsonWanted(flags);
  const result = await orFail(
    setUp({ host, flags, out: isJson ? err : out }),
    (reason) => `Error: ${reason}`,
  );
  if (isJson) printJson({ out }, result);
  return 0;
}
