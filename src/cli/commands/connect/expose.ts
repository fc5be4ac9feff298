/**
 * `connect expose`: adds a service to an ingress gateway listener and creates an allow intention.
 *
 * The entry is edited as plain JSON, so that unknown fields are preserved.
 */
import * as wireGateways from "../../../wire/structs/config/gateways.ts";
import { readEntry, writeEntry } from "../../../client/mesh/config-entries.ts";
import { StatusError } from "../../../client/http/errors.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import {
  matchIntentions,
  readIntention,
  replaceIntention,
  type Connection,
  type ShownIntention,
} from "../../../client/mesh/intentions.ts";
import { pickOf } from "../../../client/json/derive.ts";
import { toList, toRecord, type JsonRecord } from "../../../client/json/shape.ts";
import { foldNamespace, namespaceText } from "../../../domain/namespaces.ts";
import { intFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";

interface Exposure {
  /** The gateway's and the service's; "" for the default one. */
  readonly namespace: string;
  readonly service: string;
  readonly port: number;
  readonly protocol: string;
  readonly hosts: readonly string[];
}

const kind = "ingress-gateway";
const acrossNamespaces = "to expose a service across namespaces, write the ingress-gateway entry";

const toGateway = pickOf(wireGateways.IngressGateway, { ModifyIndex: true, Namespace: true });
const toListener = pickOf(wireGateways.IngressListener, { Port: true, Protocol: true });
const toService = pickOf(wireGateways.IngressService, { Name: true, Namespace: true });

/** Reads the gateway's config entry, or returns a new one if absent. */
async function gatewayEntry(client: HttpClient, name: string): Promise<JsonRecord> {
  try {
    return await readEntry(client, { kind, name });
  } catch (error) {
    if (error instanceof StatusError && error.status === 404) return { Kind: kind, Name: name };
    throw error;
  }
}

/** Adds the service to the listener on the port. Also reports whether it was already there. */
function withService(
  listeners: readonly JsonRecord[],
  { namespace, service, port, protocol, hosts }: Exposure,
): { readonly listeners: readonly JsonRecord[]; readonly wasThere: boolean } {
  const exposed = { Name: service, ...(hosts.length === 0 ? {} : { Hosts: hosts }) };
  const at = listeners.findIndex((one) => toListener(one).Port === port);
  const listener = listeners[at];
  if (listener === undefined) {
    return {
      listeners: [...listeners, { Port: port, Protocol: protocol, Services: [exposed] }],
      wasThere: false,
    };
  }
  const present = toListener(listener).Protocol;
  if (present !== protocol) {
    throw new CommandFailure(
      `Listener on port ${port} already configured with conflicting protocol ${JSON.stringify(present)}`,
    );
  }
  const services = toList(listener["Services"] ?? []).map((one) => toRecord(one));
  const others = services.filter((one) => {
    const { Name, Namespace } = toService(one);
    return Name !== service || foldNamespace(Namespace || namespace) !== namespace;
  });
  // Keeps the settings for which the command has no flag, such as TLS and header rules.
  const { Hosts: _, Namespace: __, ...settings } = services.find((one) => !others.includes(one)) ?? {};
  const changed = { ...listener, Services: [...others, { ...settings, ...exposed }] };
  return { listeners: listeners.with(at, changed), wasThere: others.length < services.length };
}

/** Strips the optional partition and namespace, which must be "default". */
function nameIn(text: string, what: string): string {
  const parts = text.split("/");
  if (parts.length > 3) throw new CommandFailure(`Invalid ${what}: input can contain at most two '/'`);
  if (parts.slice(0, -1).some((part) => foldNamespace(part) !== "")) {
    throw new CommandFailure(`Invalid ${what}: ${acrossNamespaces}`);
  }
  return parts.at(-1) ?? "";
}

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
    host: listFlag("Host name in requests for the service. May be given several times."),
    ...clientFlags,
    ...tenancyFlags,
    ...serverFlags,
  },
  run: async (context) => {
    const { flags, out } = context;
    const { "ingress-gateway": source, service: destination, port, protocol } = flags;
    if (destination === "") throw new CommandFailure("A service name must be given via the -service flag.");
    const service = nameIn(destination, "service name");
    if (source === "") {
      throw new CommandFailure("An ingress gateway service must be given via the -ingress-gateway flag.");
    }
    const gateway = nameIn(source, "ingress gateway name");
    if (port === 0) throw new CommandFailure("A port must be provided via the -port flag.");

    const client = await connect(context);
    const entry = await orFail(
      gatewayEntry(client, gateway),
      (reason) => `Error fetching existing ingress gateway configuration: ${reason}`,
    );

    const namespace = foldNamespace(toGateway(entry).Namespace || client.namespace);
    if (namespace !== "" && [source, destination].some((name) => name.includes("/"))) {
      throw new CommandFailure(`The gateway is in the namespace ${namespace}: ${acrossNamespaces}`);
    }

    const before = toList(entry["Listeners"] ?? []).map((one) => toRecord(one));
    const exposure = { namespace, service, port, protocol, hosts: flags.host };
    const { listeners, wasThere } = withService(before, exposure);
    if (wasThere) {
      out(`Updating service definition for ${JSON.stringify(destination)} on listener with port ${port}`);
    }

    const seen = toGateway(entry).ModifyIndex;
    const isWritten = await orFail(
      writeEntry(client, { ...entry, Listeners: listeners }, seen),
      (reason) => `Error writing ingress config entry: ${reason}`,
    );
    if (!isWritten) {
      throw new CommandFailure(
        "Ingress config entry was changed while attempting to update, please try again.",
      );
    }
    out(`Successfully updated config entry for ingress service ${JSON.stringify(gateway)}`);

    const pairLabel = `${JSON.stringify(source)} -> ${JSON.stringify(destination)}`;
    await allowConnection(context, client, { source: gateway, destination: service, pairLabel, namespace });
    return 0;
  },
});

/**
 * Returns the deciding intention for a source in `namespace` that has none of its own. Lists them, since Consul
 * refuses to read one with a wildcard namespace.
 */
async function findWildcard(
  client: HttpClient,
  destination: string,
  namespace: string,
): Promise<ShownIntention | undefined> {
  const wildcards = ["*", `${namespaceText(namespace)}/*`, "*/*"];
  const matches = await matchIntentions(client, "destination", destination);
  return matches.find(({ source }) => wildcards.includes(source));
}

async function allowConnection(
  { out, err }: Pick<CommandContext, "out" | "err">,
  client: HttpClient,
  { pairLabel, namespace, ...names }: Connection & Readonly<Record<"pairLabel" | "namespace", string>>,
): Promise<void> {
  const explain = (reason: string): string => `Error looking up existing intention: ${reason}`;
  const old = await orFail(readIntention(client, names), explain);
  if (old?.action === "allow") {
    out(`Intention already exists for ${pairLabel}`);
    return;
  }

  // An allow for the gateway would also override the rules of a wildcard source.
  const deciding = old ?? (await orFail(findWildcard(client, names.destination, namespace), explain));
  if (deciding !== undefined && deciding.permissions.length > 0) {
    out(
      old === undefined
        ? `No intention was created for ${pairLabel}`
        : `Intention already exists for ${pairLabel}`,
    );
    const source = JSON.stringify(deciding.source);
    err(`Warning: the HTTP and JWT rules for the source ${source} stay, and limit the gateway's requests.`);
    if (old === undefined) {
      err('To allow more, add the gateway as a source in the "service-intentions" entry.');
    }
    return;
  }

  await orFail(
    replaceIntention(client, names, { Action: "allow", Description: old?.description || undefined }),
    (reason) => `Error upserting intention: ${reason}`,
  );
  out(`Successfully set up intention for ${pairLabel}`);
}
