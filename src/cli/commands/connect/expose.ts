/**
 * `connect expose`: adds a service to an ingress gateway listener and creates an allow intention.
 *
 * Source: Consul's page on `consul connect expose`, for the flags, their defaults and the prefixes of names. The status
 * lines are Consul's.
 */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { textField } from "../../../client/json/shape.ts";
import { changeEntry } from "../../../client/mesh/entry-change.ts";
import { withIngressService } from "../../../client/mesh/ingress-gateway.ts";
import { findDecidingIntention, replaceIntention, type Connection } from "../../../client/mesh/intentions.ts";
import { foldNamespace, namespaceText, partitionProblem } from "../../../domain/namespaces.ts";
import { intFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { requiredFlag } from "../peering/flags.ts";

export const connectExposeCommand = defineCommand({
  usage: "connect expose [options]",
  writes: "cluster",
  ignoresArguments: true,
  about: `Makes a service of the mesh reachable through an ingress gateway: adds it to the gateway's config entry, and
allows the gateway to connect to it.

    $ {program} connect expose -ingress-gateway=ingress -service=web -port=8080

An intention that denies the gateway becomes an allow. HTTP or JWT rules that apply to the gateway stay, with a warning.
To change an existing gateway from a secondary datacenter, set -datacenter to the primary one.`,
  flags: {
    "ingress-gateway": stringFlag("Name of the gateway. Required."),
    service: stringFlag("Name of the service. Required."),
    port: intFlag("Port on which the gateway listens for the service. Required."),
    protocol: stringFlag("Protocol of the service.", { initial: "tcp" }),
    host: listFlag(
      "Host name in requests for the service. May be given several times. Replaces its earlier hosts.",
    ),
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
  },
  run: async (context) => {
    const { flags } = context;
    const gateway = parseName(flags, "ingress-gateway");
    const service = parseName(flags, "service");
    if (flags.port === 0) throw new CommandFailure("Missing the required -port flag");

    const client = await connect(context);
    let namespace = client.namespace ?? "";
    requireNamespace([gateway, service], namespace);

    const entryKey = { kind: "ingress-gateway", name: gateway.name };
    const exposed = { name: service.name, hosts: flags.host, port: flags.port, protocol: flags.protocol };
    const changing = changeEntry(client, entryKey, (entry = { Kind: entryKey.kind, Name: entryKey.name }) => {
      // Without `-namespace`, the token selects the namespace.
      namespace = textField(entry, "Namespace") || namespace;
      requireNamespace([gateway, service], namespace);
      return withIngressService(entry, exposed);
    });
    await orFail(changing, (reason) => `Error updating the gateway's config entry: ${reason}`);
    context.out(`Successfully updated config entry for ingress service ${JSON.stringify(gateway.name)}`);

    const connection = { source: gateway.name, destination: service.name };
    await orFail(
      allowConnection(context, client, { connection, namespace }),
      (reason) => `Error setting up the intention: ${reason}`,
    );
    return 0;
  },
});

interface GivenName {
  readonly flag: string;
  readonly name: string;
  /** "" without a prefix. */
  readonly namespace: string;
}

/** Parses a required flag of the form `[[PARTITION/]NAMESPACE/]NAME`. */
function parseName<Flag extends string>(flags: Readonly<Record<Flag, string>>, flag: Flag): GivenName {
  const [name = "", namespace = "", partition = "", ...others] = requiredFlag(flags, flag)
    .split("/")
    .toReversed();
  if (name === "" || others.length > 0) {
    throw new CommandFailure(`Invalid -${flag}: the format is [[partition/]namespace/]name`);
  }

  const problem = partitionProblem(partition);
  if (problem !== undefined) throw new CommandFailure(`Invalid -${flag}: ${problem}`);
  return { flag, name, namespace };
}

/** Fails if a prefix names another namespace than the one that the command changes. */
function requireNamespace(names: readonly GivenName[], namespace: string): void {
  const other = names.find(
    (one) => one.namespace !== "" && foldNamespace(one.namespace) !== foldNamespace(namespace),
  );
  if (other === undefined) return;
  throw new CommandFailure(
    `Invalid -${other.flag}: it names the namespace "${other.namespace}", but the command applies to ` +
      `"${namespaceText(namespace)}". Set -namespace to the namespace of both the gateway and the service.`,
  );
}

/** Writes an allow intention, unless it exists or would override rules for single requests. */
async function allowConnection(
  { out, err }: Pick<CommandContext, "out" | "err">,
  client: HttpClient,
  { connection, namespace }: { readonly connection: Connection; readonly namespace: string },
): Promise<void> {
  const label = `${JSON.stringify(connection.source)} -> ${JSON.stringify(connection.destination)}`;
  const deciding = await findDecidingIntention(client, connection, namespace);
  if (deciding?.hasRequestRules === true) {
    err(
      `Warning: HTTP or JWT rules apply to ${label}. They stay, so the gateway's requests must satisfy them.`,
    );
    return;
  }

  const own = deciding?.isExact === true ? deciding : undefined;
  if (own?.action === "allow") {
    out(`Intention already exists for ${label}`);
    return;
  }

  const Description = own?.description ?? "";
  await replaceIntention(client, connection, { Action: "allow", ...(Description !== "" && { Description }) });
  out(`Successfully set up intention for ${label}`);
}
