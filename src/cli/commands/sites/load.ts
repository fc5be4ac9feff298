/** Turns the sites file into clients. Only the file decides which token and which TLS settings a site gets. */
import { dirname, isAbsolute, join } from "node:path";
import { pathBelow } from "../../../lib/path-below.ts";
import { parseAddress } from "../../../client/http/address.ts";
import { HttpClient } from "../../../client/http/http-client.ts";
import { ClientSettingsError } from "../../../client/http/errors.ts";
import { resolveClientSettings, type ClientSettings } from "../../../client/http/settings.ts";
import type { HttpTransport } from "../../../client/http/transport.ts";
import { FailoverTransport } from "../../../client/sites/failover-transport.ts";
import type { Site } from "../../../client/sites/site.ts";
import { parseSitesFile, type SiteDefinition } from "../../../client/sites/sites-file.ts";
import { parseToken } from "../../../domain/token-text.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { hidden } from "../../../lib/text/secret-text.ts";
import { decodeNamedFile, decodeTextFile } from "../../../lib/text/text-file.ts";
import { CommandFailure, orFail, type CommandContext } from "../../command.ts";
import type { CliFiles, CliHost } from "../../host.ts";
import { timeoutMsOf, type SitesFlagValues } from "./flags.ts";
import { selectSites } from "./select.ts";

type LoadContext = Pick<CommandContext, "defer"> & {
  readonly host: Pick<CliHost, "env" | "files" | "transports" | "clock">;
  readonly flags: Pick<SitesFlagValues, "sites" | "site" | "label" | "timeout">;
};

/** A site with the parts of its client. */
export interface LoadedSite extends Site, Pick<SiteDefinition, "addresses"> {
  readonly settings: ClientSettings;
  readonly transport: HttpTransport;
}

type Connection = Pick<LoadedSite, "settings" | "transport">;

/**
 * Returns the selected sites in the file's order. Only their credentials are read. Their connections close when the
 * command ends. Rejects with `CommandFailure`.
 *
 * Unusable credentials stop a command that may write. For one that only reads, they fail each request to their site.
 */
export async function loadSites(
  context: LoadContext,
  purpose: "read" | "write",
): Promise<readonly LoadedSite[]> {
  const { host, flags, defer } = context;
  const path = flags.sites || host.env["PROCONSUL_SITES"] || "";
  if (path === "") throw new CommandFailure("Missing file of sites: set -sites or PROCONSUL_SITES");

  const bytes = await orFail(host.files.read(path), (reason) => `Error reading the sites: ${reason}`);
  const parse = async (): Promise<readonly SiteDefinition[]> => parseSitesFile(decodeTextFile(bytes));
  const definitions = await orFail(parse(), (reason) => `Error in ${path}: ${reason}`);

  const sources = { env: host.env, files: host.files, read: readOnce(host.files), folder: dirname(path) };
  const sites: LoadedSite[] = [];
  for (const definition of selectSites(definitions, flags)) {
    const { name, wave, labels, address, addresses, uiUrl } = definition;
    const open = async (): Promise<Connection> => {
      try {
        const resolved = await settingsOf(definition, sources);
        return { settings: resolved, transport: openTransport(context, addresses, resolved) };
      } catch (error) {
        if (purpose === "write" || !(error instanceof ProconsulError)) throw error;
        const failure = new ClientSettingsError(error.message);
        return {
          settings: await settingsOf({ ...definition, settings: {} }, sources),
          transport: { send: () => Promise.reject(failure), close: () => undefined },
        };
      }
    };

    const { settings, transport } = await orFail(
      open(),
      (reason) => `Error in ${path}: site "${name}": ${reason}`,
    );
    defer(() => transport.close());

    const { token } = settings;
    const withoutToken = (text: string): string => (token === "" ? text : text.replaceAll(token, hidden));
    const client = new HttpClient(transport, settings);
    sites.push({ name, wave, labels, address, addresses, uiUrl, client, withoutToken, settings, transport });
  }
  return sites;
}

function openTransport(
  { host, flags }: LoadContext,
  addresses: readonly string[],
  { endpoint, tls, pathPrefix }: ClientSettings,
): HttpTransport {
  if (addresses.length === 1) return host.transports.open(endpoint, tls);
  const agents = addresses
    .map((address) => parseAddress(address, false).endpoint)
    .map((one) => ({ endpoint: one, transport: host.transports.open(one, tls) }));
  return new FailoverTransport(agents, { clock: host.clock, timeoutMs: timeoutMsOf(flags), pathPrefix });
}

/** Sites often share a file, and a pipe can be read only once. */
export function readOnce(files: CliFiles): CliFiles["read"] {
  const contents = new Map<string, Promise<Uint8Array>>();
  return (path) => {
    const bytes = contents.get(path) ?? files.read(path);
    contents.set(path, bytes);
    return bytes;
  };
}

interface Sources extends Pick<CliHost, "env" | "files">, Pick<CliFiles, "read"> {
  /** Directory of the sites file. */
  readonly folder: string;
}

async function settingsOf(
  { address, addresses, settings }: SiteDefinition,
  sources: Sources,
): Promise<ClientSettings> {
  const tlsPath = (path: string | undefined): string | undefined =>
    path && address.startsWith("https:") ? pathOf(path, sources) : undefined;

  const resolved = await resolveClientSettings(
    {
      address,
      namespace: settings.namespace,
      caFile: tlsPath(settings.ca_file),
      caPath: tlsPath(settings.ca_path),
      certFile: tlsPath(settings.cert_file),
      keyFile: tlsPath(settings.key_file),
      serverName: settings.tls_server_name,
    },
    // The variables of one cluster must not reach the others. Without them and a token file, nothing warns.
    { env: {}, read: sources.read, listFiles: (path) => sources.files.listTree(path), warn: () => undefined },
  );

  const tls = { ...resolved.tls, verify: settings.tls_skip_verify !== true };
  // The errors of a failover name their addresses themselves.
  const renderFailure: typeof resolved.renderFailure =
    addresses.length === 1 ? resolved.renderFailure : (_, { message }) => message;
  return { ...resolved, tls, renderFailure, token: await tokenOf(settings, sources) };
}

/** An empty token is an error: the site would silently be asked as the anonymous user. */
async function tokenOf(
  { token_file, token_env }: SiteDefinition["settings"],
  sources: Sources,
): Promise<string> {
  const required = (text: string, source: string): string => {
    const token = parseToken(text, source);
    if (token === "") throw new ClientSettingsError(`${source} is ${token_env ? "unset or empty" : "empty"}`);
    return token;
  };
  if (token_env) return required(sources.env[token_env] ?? "", `the variable ${token_env}`);
  if (!token_file) return "";
  const path = pathOf(token_file, sources);
  return required(decodeNamedFile(path, await sources.read(path)), `the token file ${path}`);
}

function pathOf(path: string, { env, folder }: Sources): string {
  const home = env["HOME"];
  if (path.startsWith("~/") && home) return join(home, path.slice(2));
  if (isAbsolute(path)) return path;
  return folder.split("/").includes("..") ? pathBelow(folder, path) : join(folder, path);
}
