/** Turns maintenance mode on and off, and shows it. */
import { agentChecks, agentIdentity, agentMaintenance } from "../../client/agent/agent.ts";
import { nodeChecks } from "../../client/catalog/health.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import { isDrainCheck } from "../../domain/overrides/drain-check.ts";
import type { HttpClient } from "../../client/http/http-client.ts";
import { clientFlags, connect, tenancyFlags } from "../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../command.ts";
import { boolFlag, stringFlag } from "../../lib/go/flag-table.ts";
import { formatFlag, isJsonWanted, printJson } from "../output/format.ts";
import type { Inline } from "../output/columns.ts";
import { orNoAdvice } from "./overrides/failures.ts";

/** Maintenance mode works without servers, so the note on drains does not wait long for them. */
const drainReadMs = 2_000;

/** The node or a service in maintenance mode. `ServiceID` is "" for the node. */
interface Maintenance {
  readonly Node: string;
  readonly ServiceID: string;
  readonly Reason: string;
}

async function listMaintenance(client: HttpClient): Promise<readonly Maintenance[]> {
  const { nodeName } = await orFail(
    agentIdentity(client),
    (cause) => `Error querying Consul agent: ${cause}`,
  );
  const checks = await orFail(agentChecks(client), (cause) => `Error getting checks: ${cause}`);
  return checks
    .filter(({ CheckID }) => CheckID === "_node_maintenance" || CheckID.startsWith("_service_maintenance:"))
    .map(({ ServiceID, Notes }) => ({ Node: nodeName, ServiceID, Reason: Notes }));
}

function render({ Node, ServiceID, Reason }: Maintenance, inline: Inline): string {
  const head =
    ServiceID === "" ? `Node:\n  Name:   ${inline(Node)}` : `Service:\n  ID:     ${inline(ServiceID)}`;
  return `${head}\n  Reason: ${inline(Reason)}\n`;
}

/** Names the drained instances on a terminal. Scripts get Consul's requests and output. */
async function noteDrains(
  { host, err }: Pick<CommandContext, "host" | "err">,
  client: HttpClient,
  serviceId: string,
): Promise<void> {
  if (host.stderr.isTerminal !== true) return;
  const identity = await orNoAdvice(agentIdentity(client));
  if (identity === undefined) return;
  using timeout = new RequestTimeout(host.clock, new AbortController().signal, drainReadMs);
  const reading = nodeChecks(client, identity.nodeName, { stale: true, signal: timeout.signal });
  const checks = await orNoAdvice(reading, timeout.signal);
  for (const { ServiceID } of checks?.value.filter(isDrainCheck) ?? []) {
    if (serviceId === "" || serviceId === ServiceID) {
      err(
        `Note: ${JSON.stringify(ServiceID)} is drained, which maint does not change. See "services overrides".`,
      );
    }
  }
}

/** A word that continues no reason and is no switch's value may name a service. Ignoring it would select the node. */
function refuseServiceWord(context: {
  readonly flags: Readonly<Record<"enable" | "disable", boolean> & Record<"reason" | "service", string>>;
  readonly args: readonly string[];
}): void {
  const { enable, disable, reason, service } = context.flags;
  if (!(enable || disable) || reason !== "" || service !== "") return;
  const [word = ""] = context.args;
  if (word === "" || word.startsWith("-") || /^(?:true|false)$/iu.test(word)) return;
  throw new CommandFailure(
    "Error: this command takes only options, so nothing was changed. Select a service with -service=ID.",
  );
}

export const maintCommand = defineCommand({
  usage: "maint [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Puts the agent's node, or one of its services, into maintenance mode: a critical check excludes it from DNS
and from queries for healthy instances.

    $ {program} maint -enable -service=web -reason="Upgrade to v2"
    $ {program} maint -disable -service=web
    $ {program} maint

The mode persists across agent restarts until it is disabled. Without flags, shows what is in maintenance
mode. A drain is separate: "services drain" works through any agent, and only "services undrain" ends it.`,
  flags: {
    ...clientFlags,
    ...tenancyFlags,
    format: { ...formatFlag, help: `${formatFlag.help} Not with -enable or -disable.` },
    enable: boolFlag("Turn maintenance mode on."),
    disable: boolFlag("Turn maintenance mode off."),
    reason: stringFlag("Reason, shown in the notes of the check."),
    service: stringFlag("ID of a service, instead of the whole node."),
  },
  run: async (context) => {
    const isJson = isJsonWanted(context.flags);
    const { enable, disable, reason, service } = context.flags;
    if (enable && disable) {
      throw new CommandFailure("Only one of -enable or -disable may be provided");
    }
    if (!enable && reason !== "") throw new CommandFailure("Reason may only be provided with -enable");
    if (!enable && !disable && service !== "") {
      throw new CommandFailure("Service requires either -enable or -disable");
    }
    if (isJson && (enable || disable)) {
      throw new CommandFailure("Cannot specify -format=json with -enable or -disable");
    }
    refuseServiceWord(context);

    const client = await connect(context);
    if (!enable && !disable) {
      const found = await listMaintenance(client);
      if (isJson) printJson(context, found);
      else for (const one of found) context.out(render(one, context.inline));
      await noteDrains(context, client, "");
      return 0;
    }

    const what = service === "" ? "node" : "service";
    const target = service === "" ? {} : { serviceId: service };
    await orFail(
      agentMaintenance(client, { enable, reason, ...target }),
      (cause) => `Error ${enable ? "enabling" : "disabling"} ${what} maintenance: ${cause}`,
    );

    const state = enable ? "enabled" : "disabled";
    context.out(
      service === ""
        ? `Node maintenance is now ${state}`
        : `Service maintenance is now ${state} for ${JSON.stringify(service)}`,
    );
    if (disable) await noteDrains(context, client, service);
    return 0;
  },
});
