/** Shared flags, and the HTTP client built from them. */
import { HttpClient, type ReadOptions } from "../client/http/http-client.ts";
import { readTokenFile, resolveClientSettings, type ClientSettings } from "../client/http/settings.ts";
import { sendWithRotation, withToken } from "../client/http/token-rotation.ts";
import type { HttpReply, HttpRequest, HttpTransport } from "../client/http/transport.ts";
import { DecodeError } from "../lib/errors.ts";
import { FileError } from "../lib/errors/file-error.ts";
import { orFail, type CommandContext } from "./command.ts";
import type { CliHost } from "./host.ts";
import {
  httpSection,
  optionalBoolFlag,
  optionalStringFlag,
  type Flag,
  type FlagTable,
} from "../lib/go/flag-table.ts";

const connectionFlag = (help: string, valueName: string): Flag<string | undefined> =>
  httpSection(optionalStringFlag(help, valueName));

/** Agent address, token and TLS flags. Every command that talks to an agent has them. */
export const clientFlags = {
  "http-addr": connectionFlag("Agent, 127.0.0.1:8500 by default [CONSUL_HTTP_ADDR]", "address"),
  token: connectionFlag("ACL token [CONSUL_HTTP_TOKEN]", "token"),
  "token-file": connectionFlag("File with the ACL token [CONSUL_HTTP_TOKEN_FILE]", "file"),
  "ca-file": connectionFlag("CA certificates to trust [CONSUL_CACERT]", "file"),
  "ca-path": connectionFlag("Directory of CA certificates [CONSUL_CAPATH]", "dir"),
  "client-cert": connectionFlag("Client certificate [CONSUL_CLIENT_CERT]", "file"),
  "client-key": connectionFlag("Key of the client certificate [CONSUL_CLIENT_KEY]", "file"),
  "tls-server-name": connectionFlag("Expected server name [CONSUL_TLS_SERVER_NAME]", "name"),
} satisfies FlagTable;

/** Datacenter and consistency flags. */
export const serverFlags = {
  datacenter: connectionFlag("Datacenter, the agent's by default", "name"),
  stale: httpSection(optionalBoolFlag("Read from any server, even without a leader")),
} satisfies FlagTable;

export const partitionFlag = {
  partition: connectionFlag("Admin partition [CONSUL_PARTITION]", "name"),
} satisfies FlagTable;

export const tenancyFlags = {
  namespace: connectionFlag("Namespace, the token's by default [CONSUL_NAMESPACE]", "name"),
  ...partitionFlag,
} satisfies FlagTable;

/** The values of any set of the flags above. */
export interface ClientFlagValues {
  readonly "http-addr": string | undefined;
  readonly token: string | undefined;
  readonly "token-file": string | undefined;
  readonly "ca-file": string | undefined;
  readonly "ca-path": string | undefined;
  readonly "client-cert": string | undefined;
  readonly "client-key": string | undefined;
  readonly "tls-server-name": string | undefined;
  readonly datacenter?: string | undefined;
  readonly namespace?: string | undefined;
  readonly partition?: string | undefined;
}

/** The part of a context that `connect` needs. */
export type ConnectContext = Pick<CommandContext, "err" | "defer"> & {
  readonly host: Pick<CliHost, "env" | "files" | "transports" | "clock">;
  readonly flags: ClientFlagValues;
};

const connectFailure = "Error connecting to Consul agent";

/** Resolves the agent address and credentials from flags and environment. */
export function clientSettings(
  { host, flags, err }: Omit<ConnectContext, "defer">,
  failurePrefix = connectFailure,
): Promise<ClientSettings> {
  return orFail(
    resolveClientSettings(
      {
        address: flags["http-addr"],
        token: flags.token,
        tokenFile: flags["token-file"],
        caFile: flags["ca-file"],
        caPath: flags["ca-path"],
        certFile: flags["client-cert"],
        keyFile: flags["client-key"],
        serverName: flags["tls-server-name"],
        datacenter: flags.datacenter,
        namespace: flags.namespace,
        partition: flags.partition,
      },
      {
        env: host.env,
        read: (path) => host.files.read(path),
        listFiles: (path) => host.files.listTree(path),
        warn: (text) => err(text),
      },
    ),
    (reason) => `${failurePrefix}: ${reason}`,
  );
}

/** Creates a client from flags and environment. It is closed when the command ends. */
export async function connect(context: ConnectContext, failurePrefix = connectFailure): Promise<HttpClient> {
  return clientOf(context, await clientSettings(context, failurePrefix));
}

/** Creates a client from resolved settings. It is closed when the command ends. `onReply` must not read the body. */
export function clientOf(
  { host, defer }: ConnectContext,
  settings: ClientSettings,
  onReply?: (reply: HttpReply) => void,
): HttpClient {
  const transport = host.transports.open(settings.endpoint, settings.tls);
  defer(() => transport.close());
  const { tokenFile } = settings;
  const sender = tokenFile === undefined ? transport : followingTokenFile(transport, tokenFile, host);
  const send = async (request: HttpRequest): Promise<HttpReply> => {
    const reply = await sender.send(request);
    onReply?.(reply);
    return reply;
  };
  return new HttpClient({ send, close: () => transport.close(), lookupMs: transport.lookupMs }, settings);
}

/** Switches to the file's current token when a request is denied. */
function followingTokenFile(
  transport: HttpTransport,
  path: string,
  { files, clock }: Pick<CliHost, "files" | "clock">,
): Pick<HttpTransport, "send"> {
  let rotated = "";
  const reloadToken = async (): Promise<string> => {
    try {
      // A second read of a pipe could block.
      if ((await files.size(path)) !== undefined) rotated = (await readTokenFile(path, files)) || rotated;
    } catch (error) {
      // The file may be missing during its replacement.
      if (!(error instanceof FileError || error instanceof DecodeError)) throw error;
    }
    return rotated;
  };
  const deps = { clock, send: (request: HttpRequest) => transport.send(request), reloadToken };
  return {
    send: (request) => sendWithRotation(rotated === "" ? request : withToken(request, rotated), deps),
  };
}

/** Like `connect`, but ignores tokens in flags and environment. Used for login. */
export function connectAnonymously({ host, flags, err, defer }: ConnectContext): Promise<HttpClient> {
  const { files, transports, clock } = host;
  const env = { ...host.env, CONSUL_HTTP_TOKEN: undefined, CONSUL_HTTP_TOKEN_FILE: undefined };
  return connect({
    host: { env, files, transports, clock },
    flags: { ...flags, token: undefined, "token-file": undefined },
    err,
    defer,
  });
}

/** Read options from `-stale`. */
export function staleOption(flags: { readonly stale: boolean | undefined }): ReadOptions {
  return { stale: flags.stale === true };
}
