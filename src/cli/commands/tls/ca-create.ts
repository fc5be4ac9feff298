/** Creates the CA for agent certificates. */
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { boolFlag, intFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { saveCertificate } from "./save-certificate.ts";

/** Five years. */
const daysIfAbsent = 1825;

export const tlsCaCreateCommand = defineCommand({
  usage: "tls ca create [options]",
  writes: "files",
  ignoresArguments: true,
  about: `Creates a certificate authority (CA) for the agents of a cluster: a certificate and a private key.

    $ {program} tls ca create
    ==> Saved consul-agent-ca.pem
    ==> Saved consul-agent-ca-key.pem

Anyone who has the key can sign certificates.

The key is P-256, and only its owner can read it. Files are never overwritten: creating a second CA fails.
If you pass -domain, pass it to "{program} tls cert create" too, because the file names contain it.`,
  flags: {
    days: intFlag(
      "Number of days for which the CA is valid. Defaults to 1825, about five years.",
      daysIfAbsent,
    ),
    "name-constraint": boolFlag(
      `Limits the CA to localhost, the domain of -domain and those of -additional-name-constraint. If the
HTTP API or the UI are reached by another name, add that.`.replaceAll("\n", " "),
    ),
    domain: stringFlag(
      "DNS domain of the cluster. Defaults to consul. Prefixes the file names; constrains the CA if -name-constraint is set.",
      { initial: "consul" },
    ),
    "cluster-id": stringFlag(
      "ID of the cluster: the CA certificate gets a SPIFFE URI made of this ID and the domain.",
    ),
    "common-name": stringFlag("Common name of the CA. Defaults to Proconsul Agent CA and its serial number."),
    "additional-name-constraint": listFlag(
      "Additional domain that the CA may sign for. May be given several times. Only used with -name-constraint.",
    ),
  },
  flagErrorLine: (message) => `Failed to parse args: ${message}`,
  run: async (context) => {
    const { flags, host } = context;
    const { domain } = flags;
    const names = { cert: `${domain}-agent-ca.pem`, key: `${domain}-agent-ca-key.pem` };
    for (const name of [names.cert, names.key]) {
      if (await host.files.exists(name)) throw new CommandFailure(`${name} already exists.`);
    }
    const pair = await orFail(
      host.certificates.createAuthority({
        commonName: flags["common-name"],
        days: flags.days,
        nowMs: host.clock.wallMs(),
        permittedDnsNames: flags["name-constraint"]
          ? [...flags["additional-name-constraint"], domain, "localhost"]
          : [],
        uris: flags["cluster-id"] === "" ? [] : [spiffeUri(flags["cluster-id"], domain)],
      }),
      (reason) => reason,
    );
    await saveCertificate(context, pair, names);
    return 0;
  },
});

/** Builds the SPIFFE ID of a trust domain: https://github.com/spiffe/spiffe/blob/main/standards/SPIFFE-ID.md */
function spiffeUri(clusterId: string, domain: string): string {
  const trustDomain = `${clusterId}.${domain}`.toLowerCase();
  // Escapes the same characters as Go does in a URL host.
  const escaped = trustDomain.replaceAll(/[^\w.~!$&'()*+,;=:[\]<>"-]+/gu, encodeURIComponent);
  return `spiffe://${escaped}`;
}
