/** Registers services with the agent, from files or from flags. */
import { agentRegisterService } from "../../../client/agent/agent.ts";
import type { JsonRecord } from "../../../client/json/shape.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { requireOwnDatacenter } from "../../own-datacenter.ts";
import { intFlag, listFlag, mapFlag, stringFlag, type FlagValues } from "../../../lib/go/flag-table.ts";
import { readServiceFiles } from "./service-files.ts";
import { contradiction } from "../../file-flags.ts";

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  id: stringFlag("ID of the service. Defaults to its name."),
  name: stringFlag("Name of the service. Without it, files are read."),
  address: stringFlag("Address of the service. Defaults to the node's."),
  port: intFlag("Port of the service."),
  "named-port": listFlag(
    "One of several ports, as name=port. May be given several times. The default is the one of -port, or else the first.",
  ),
  socket: stringFlag("Unix socket of the service, instead of address and port."),
  meta: mapFlag("Metadata of the service, as key=value. May be given several times."),
  tag: listFlag("Tag of the service. May be given several times."),
  "tagged-address": mapFlag(
    "Further address of the service, as name=address:port. May be given several times.",
  ),
  kind: stringFlag("Kind of the service, such as connect-proxy."),
};

/** Parses `host:port` or a bare host, as Consul does. */
function parseServiceAddress(text: string): { readonly Address: string; readonly Port: number } {
  const match = /^(?:\[([^\]]*)\]|([^:]*)):(\d+)$/u.exec(text);
  if (match !== null) return { Address: match[1] ?? match[2] ?? "", Port: Number(match[3]) };
  if (!text.includes(":")) return { Address: text, Port: 0 };
  throw new CommandFailure(`Invalid Tagged Address: address ${text}: invalid port or too many colons`);
}

function parseNamedPorts(texts: readonly string[], port: number): readonly JsonRecord[] {
  const ports = texts.map((text) => {
    const [, Name, number] = /^(.+)=(\d+)$/u.exec(text) ?? [];
    if (Name === undefined) {
      throw new CommandFailure(`Invalid -named-port ${JSON.stringify(text)}: expected name=port`);
    }
    return { Name, Port: Number(number) };
  });
  const defaultAt = Math.max(
    0,
    ports.findIndex(({ Port }) => Port === port),
  );
  return ports.map((one, at) => ({ ...one, Default: at === defaultAt }));
}

function unlessEmpty<Value>(name: string, value: Value, empty: boolean): JsonRecord {
  return empty ? {} : { [name]: value };
}

function fromFlags(values: FlagValues<typeof flags>): JsonRecord {
  const tagged = Object.entries(values["tagged-address"]).map(
    ([name, text]) => [name, parseServiceAddress(text)] as const,
  );
  const ports = parseNamedPorts(values["named-port"], values.port);
  return {
    Name: values.name,
    ...unlessEmpty("Kind", values.kind, values.kind === ""),
    ...unlessEmpty("ID", values.id, values.id === ""),
    ...unlessEmpty("Address", values.address, values.address === ""),
    ...unlessEmpty("Port", values.port, values.port === 0),
    ...unlessEmpty("Ports", ports, ports.length === 0),
    ...unlessEmpty("SocketPath", values.socket, values.socket === ""),
    ...unlessEmpty("Tags", values.tag, values.tag.length === 0),
    ...unlessEmpty("Meta", values.meta, Object.keys(values.meta).length === 0),
    ...unlessEmpty("TaggedAddresses", Object.fromEntries(tagged), tagged.length === 0),
    ...unlessEmpty("Namespace", values.namespace, (values.namespace ?? "") === ""),
    ...unlessEmpty("Partition", values.partition, (values.partition ?? "") === ""),
  };
}

/** Overrides a file's settings with the flags. Maps are merged. */
function withFlags(
  services: readonly JsonRecord[],
  { Name: _name, ...given }: JsonRecord,
): readonly JsonRecord[] {
  if ("ID" in given && services.length > 1) throw contradiction("-id", `${services.length} services`);
  return services.map((service) => {
    const maps = ["Meta", "TaggedAddresses"]
      .filter((name) => name in given)
      .map((name) => [name, Object.assign({}, service[name], given[name])] as const);
    return { ...service, ...given, ...Object.fromEntries(maps) };
  });
}

export const servicesRegisterCommand = defineCommand({
  usage: "services register [options] [FILE...]",
  writes: "cluster",
  about: `Registers services with the local agent: those that configuration files define, or one that the flags
describe.

    $ {program} services register web.json
    $ {program} services register -name=web -port=8080

Flags such as -port override the files. Services stay registered until
"{program} services deregister" removes them. It is an error if the files define
no service, unless one is {} or has an empty "services" list.`,
  flags,
  run: async (context) => {
    const { args, flags: values } = context;
    const single = fromFlags(values);
    if (args.length === 0 && values.name === "") {
      throw new CommandFailure("Service registration requires at least one argument or flags.");
    }
    if (args.length > 0 && values.name !== "") {
      throw new CommandFailure("Service registration requires arguments or -id, not both.");
    }
    const registrations =
      args.length === 0 ? [single] : withFlags(await readServiceFiles(context, args, "name"), single);

    const client = await connect(context);
    await requireOwnDatacenter(context, client, "register a service");

    for (const registration of registrations) {
      const name = String(registration["Name"]);
      await orFail(
        agentRegisterService(client, registration),
        (reason) => `Error registering service ${JSON.stringify(name)}: ${reason}`,
      );
      context.out(`Registered service: ${name}`);
    }
    return 0;
  },
});
