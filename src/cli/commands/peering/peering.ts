/** `peering generate-token`, `establish` and `delete`. */
import {
  deletePeering,
  generatePeeringToken,
  establishPeering,
} from "../../../client/peering/peering-writes.ts";
import { tokenAddresses } from "../../../client/peering/token-addresses.ts";
import { mapFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { parseHostPort } from "../../../lib/net.ts";
import type { CliHost } from "../../host.ts";
import { clientFlags, connect, partitionFlag } from "../../client-flags.ts";
import { defineCommand, orFail } from "../../command.ts";
import { loadTextSource } from "../../data-source.ts";
import { invalidFormat, requiredFlag, peerNameFlag } from "./flags.ts";
import { formatFlag, isJsonWanted } from "../../output/format.ts";

const metaFlag = mapFlag("Metadata of the peering. May be given several times.", "key=value");
const probeTimeoutMs = 1_000;

/** Probes the token's addresses, since an agent does not know where the other servers listen. */
async function findUnreachable(host: CliHost, token: string): Promise<readonly string[]> {
  const probes = tokenAddresses(token).map(async (text) => {
    const address = parseHostPort(text);
    return address === undefined || (await host.canConnect(address, probeTimeoutMs)) ? [] : [text];
  });
  return (await Promise.all(probes)).flat();
}

export const peeringGenerateTokenCommand = defineCommand({
  usage: "peering generate-token [options] -name <peer name>",
  writes: "cluster",
  ignoresArguments: true,
  about: `Generates a single-use peering token, with which another cluster establishes a peering with this one.

    $ {program} peering generate-token -name west
    $ {program} peering generate-token -name west -server-external-addresses lb.example.com:8503

A new token for the same name replaces an unused one, and does not affect an active peering.`,
  flags: {
    ...clientFlags,
    ...partitionFlag,
    name: peerNameFlag,
    meta: metaFlag,
    "server-external-addresses": stringFlag(
      "Addresses at which the peer reaches the servers, instead of their advertised addresses; separated by commas.",
      { valueName: "host:port,…" },
    ),
    format: formatFlag,
  },
  run: async (context) => {
    const { flags, out } = context;
    const name = requiredFlag(flags, "name");
    const isJson = isJsonWanted(flags, invalidFormat);
    const client = await connect(context);
    const given = flags["server-external-addresses"].split(",").map((one) => one.trim());
    const addresses = given.filter((one) => one !== "");
    const PeeringToken = await orFail(
      generatePeeringToken(client, { name, meta: flags.meta, addresses }),
      (reason) => `Error generating peering token for ${name}: ${reason}`,
    );
    out(isJson ? JSON.stringify({ PeeringToken }) : PeeringToken);
    const unreachable =
      addresses.length > 0 ? [] : await findUnreachable(context.host, PeeringToken).catch(() => []);
    if (unreachable.length > 0) {
      // A listener on 0.0.0.0 accepts no IPv6.
      const wildcard = unreachable.some((address) => address.startsWith("[")) ? "::" : "0.0.0.0";
      context.err(
        `Warning: the peer will dial ${unreachable.join(", ")}, which this machine cannot reach. By default, the gRPC ` +
          `TLS port listens only on loopback: set addresses { grpc_tls = "${wildcard}" } on each server, and restart it.`,
      );
    }
    return 0;
  },
});

export const peeringEstablishCommand = defineCommand({
  usage: "peering establish [options] -name <peer name> -peering-token <token>",
  writes: "cluster",
  ignoresArguments: true,
  about: `Establishes a peering with the cluster that generated the token.

    $ {program} peering establish -name east -peering-token eyJDQSI6...
    $ {program} peering establish -name east -peering-token @token.txt`,
  flags: {
    ...clientFlags,
    ...partitionFlag,
    name: peerNameFlag,
    "peering-token": stringFlag(
      'The token; "@" and a file that holds it; or "-" for standard input. Required.',
      { valueName: "token" },
    ),
    meta: metaFlag,
  },
  run: async (context) => {
    const { flags, host, out } = context;
    const name = requiredFlag(flags, "name");
    // The token is base64, and so long that mail programs and terminals wrap it.
    const token = await loadTextSource(host, requiredFlag(flags, "peering-token"), "");
    const client = await connect(context);
    await orFail(
      establishPeering(client, { name, meta: flags.meta, token: token.replace(/\s/gu, "") }),
      (reason) => `Error establishing peering for ${name}: ${reason}`,
    );
    out(`Successfully established peering connection with ${name}`);
    return 0;
  },
});

export const peeringDeleteCommand = defineCommand({
  usage: "peering delete [options] -name <peer name>",
  writes: "cluster",
  ignoresArguments: true,
  about: `Deletes a peering on both sides.

    $ {program} peering delete -name west

Imported data is removed in the background; the peering is listed until then.`,
  flags: { ...clientFlags, ...partitionFlag, name: peerNameFlag },
  run: async (context) => {
    const name = requiredFlag(context.flags, "name");
    const client = await connect(context);
    await orFail(deletePeering(client, name), (reason) => `Error deleting peering for ${name}: ${reason}`);
    context.out(`Successfully submitted peering connection, ${name}, for deletion`);
    return 0;
  },
});
