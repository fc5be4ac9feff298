/** Creates an agent or CLI certificate signed by the cluster's CA. */
import { parseCertificateFile, parseKeyFile } from "../../../lib/tls/pem-file.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { boolFlag, intFlag, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import type { CertificateRequest } from "../../host.ts";
import { saveCertificate, type CertificateNames } from "./save-certificate.ts";

const defaultDays = 365;
const filesMax = 10_000;

const flags = {
  ca: stringFlag("File with the CA's certificate; #DOMAIN# stands for the domain.", {
    initial: "#DOMAIN#-agent-ca.pem",
  }),
  key: stringFlag("File with the CA's key; #DOMAIN# stands for the domain.", {
    initial: "#DOMAIN#-agent-ca-key.pem",
  }),
  server: boolFlag("Create a certificate for a server."),
  client: boolFlag("Create a certificate for a client agent."),
  cli: boolFlag("Create a certificate for the command line."),
  node: stringFlag(
    "Name of the server's node: adds the DNS name <node>.server.<datacenter>.<domain>. For -server.",
  ),
  days: intFlag("How many days the certificate is valid from now on. Defaults to one year.", defaultDays),
  dc: stringFlag("Datacenter that the certificate is for. Defaults to dc1.", { initial: "dc1" }),
  domain: stringFlag("DNS domain of the cluster. Defaults to consul.", { initial: "consul" }),
  "additional-dnsname": listFlag(
    "Additional DNS name of a server or client, besides its own and localhost. May be given several times.",
  ),
  "additional-ipaddress": listFlag(
    "Additional IP address, besides 127.0.0.1, which servers and clients have. May be given several times.",
  ),
};

type Context = CommandContext<typeof flags>;
type Kind = "server" | "client" | "cli";

const serverWarning = `==> WARNING: Server Certificates are as sensitive as the CA's key.
    Their holder can join as a server, and read every ACL token and
    the mesh's root keys. Copy this certificate's key only to its server.`;

export const tlsCertCreateCommand = defineCommand({
  usage: "tls cert create [options]",
  writes: "files",
  ignoresArguments: true,
  about: `Creates a certificate and its key for one of -server, -client and -cli.

    $ {program} tls cert create -server
    ==> Using consul-agent-ca.pem and consul-agent-ca-key.pem
    ==> Saved dc1-server-consul-0.pem
    ==> Saved dc1-server-consul-0-key.pem
    $ {program} tls cert create -client
    ==> Using consul-agent-ca.pem and consul-agent-ca-key.pem
    ==> Saved dc1-client-consul-0.pem
    ==> Saved dc1-client-consul-0-key.pem

Anyone with a server certificate and its key can act as a server and read all cluster data: keep them on
servers only, and protect them like the CA's key.

The key is P-256, and only its owner can read it. Files are never overwritten: a new certificate gets the
next number. With -ca and -key, RSA, ECDSA and Ed25519 keys can sign. A certificate that would be invalid
under its CA, because of name constraints or expiry, is not written.`,
  flags,
  flagErrorLine: (message) => `Failed to parse args: ${message}`,
  run,
});

async function run(context: Context): Promise<number> {
  const { host, out } = context;
  const { dc, domain, ca, key, node, days } = context.flags;
  if (ca === "") throw new CommandFailure("Please provide the ca");
  if (key === "") throw new CommandFailure("Please provide the key");
  const kind = kindOf(context);
  if (node !== "" && kind !== "server") throw new CommandFailure("-node requires -server");

  const names = await freeNames(context, `${dc}-${kind}-${domain}`);
  const caFile = ca.replace("#DOMAIN#", () => domain);
  const keyFile = key.replace("#DOMAIN#", () => domain);
  const authority = {
    cert: await readPem(context, caFile, { what: "CA", parse: parseCertificateFile }),
    key: await readPem(context, keyFile, { what: "CA key", parse: parseKeyFile }),
  };

  if (kind === "server") out(serverWarning);
  out(`==> Using ${caFile} and ${keyFile}`);

  const pair = await orFail(
    host.certificates.createCertificate({
      authority,
      days,
      nowMs: host.clock.wallMs(),
      ...contents(context, kind),
    }),
    (reason) => reason,
  );
  await saveCertificate(context, pair, names);
  return 0;
}

function kindOf({ flags: given }: Context): Kind {
  const [kind, ...more] = (["server", "client", "cli"] as const).filter((one) => given[one]);
  if (kind === undefined || more.length > 0) {
    throw new CommandFailure("Please provide either -server, -client, or -cli");
  }
  return kind;
}

/** Returns the first numbered pair of file names of which neither exists. */
async function freeNames({ host }: Context, prefix: string): Promise<CertificateNames> {
  for (let index = 0; index < filesMax; index += 1) {
    const names = { cert: `${prefix}-${index}.pem`, key: `${prefix}-${index}-key.pem` };
    if ((await host.files.exists(names.cert)) || (await host.files.exists(names.key))) continue;
    return names;
  }
  throw new CommandFailure("Could not find a filename that doesn't already exist");
}

function readPem(
  { host }: Context,
  path: string,
  { what, parse }: { readonly what: string; readonly parse: typeof parseKeyFile },
): Promise<string> {
  const read = async (): Promise<string> => parse(path, await host.files.read(path));
  return orFail(read(), (reason) => `Error reading ${what}: ${reason}`);
}

/** Returns the subject, SANs and key usages. CLI certificates ignore additional DNS names. */
function contents(
  { flags: given }: Context,
  kind: Kind,
): Pick<CertificateRequest, "commonName" | "dnsNames" | "ipAddresses" | "roles"> {
  const commonName = `${kind}.${given.dc}.${given.domain}`;
  const baseNames = [commonName, "localhost"];
  const dnsNames = nonEmpty(given["additional-dnsname"]);
  const ipAddresses = nonEmpty(given["additional-ipaddress"]);
  if (kind === "cli") return { commonName, dnsNames: baseNames, ipAddresses, roles: [] };
  const nodeNames = given.node === "" ? [] : [`${given.node}.${commonName}`];
  return {
    commonName,
    dnsNames: [...dnsNames, ...nodeNames, ...baseNames],
    ipAddresses: [...ipAddresses, "127.0.0.1"],
    roles: kind === "server" ? ["server", "client"] : ["client", "server"],
  };
}

function nonEmpty(texts: readonly string[]): readonly string[] {
  return texts.filter((text) => text !== "").map((text) => text.trim());
}
