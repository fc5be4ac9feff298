/**
 * Resolves client settings: flags first, then environment, then defaults.
 *
 * Token precedence: token file flag, token flag, token file variable, token variable. Source: Consul's `api` package
 * and CLI documentation.
 */
import { renderExchangeFailure } from "./transport-text.ts";
import type { Environment } from "../../lib/environment.ts";
import { DecodeError } from "../../lib/errors.ts";
import { FileError } from "../../lib/errors/file-error.ts";
import { parseGoBool } from "../../lib/go/bool.ts";
import { isLeftoverFile } from "../../lib/leftover-file.ts";
import { parseCertificateFile, parseKeyFile } from "../../lib/tls/pem-file.ts";
import { decodeTextFile } from "../../lib/text/text-file.ts";
import { parseToken } from "../../domain/token-text.ts";
import { parseAddress } from "./address.ts";
import { ClientSettingsError } from "./errors.ts";
import type { HttpEndpoint, TlsMaterial } from "./transport.ts";

/** Explicit options; an absent field falls back to the environment. */
export interface ClientOptions {
  readonly address?: string | undefined;
  readonly token?: string | undefined;
  readonly tokenFile?: string | undefined;
  readonly caFile?: string | undefined;
  readonly caPath?: string | undefined;
  readonly certFile?: string | undefined;
  readonly keyFile?: string | undefined;
  readonly serverName?: string | undefined;
  readonly datacenter?: string | undefined;
  readonly namespace?: string | undefined;
  readonly partition?: string | undefined;
}

/** Fully resolved client settings. */
export interface ClientSettings {
  readonly endpoint: HttpEndpoint;
  /** Put before every path: a reverse proxy's prefix, "" or "/prefix". */
  readonly pathPrefix: string;
  /** "" sends no token. */
  readonly token: string;
  /** The file that the token is read from, and that may be replaced. */
  readonly tokenFile?: string;
  /** Words a network error. It is injected, so that browsers, which hide the cause, do not load Go's texts. */
  readonly renderFailure: typeof renderExchangeFailure;
  /** Value of the `Authorization` header. */
  readonly basicAuth: string | undefined;
  readonly tls: TlsMaterial;
  readonly datacenter: string | undefined;
  readonly namespace: string | undefined;
  readonly partition: string | undefined;
}

/** Environment and file access for resolving settings. */
export interface SettingsSources {
  readonly env: Environment;
  /** Content of a file. Rejects with `FileError`. */
  read(path: string): Promise<Uint8Array>;
  /** Lists all files under a directory recursively, sorted. Rejects with `FileError`. */
  listFiles(path: string): Promise<readonly string[]>;
  /** Called with a warning for each ignored variable or file. */
  warn(text: string): void;
}

const defaultAddress = "127.0.0.1:8500";

function given(...candidates: readonly (string | undefined)[]): string | undefined {
  return candidates.map((candidate) => candidate?.trim()).find((one) => one !== undefined && one !== "");
}

function flagFromEnv(sources: SettingsSources, name: string): boolean | undefined {
  const text = sources.env[name];
  if (text === undefined || text === "") return undefined;
  const value = parseGoBool(text);
  if (value === undefined) {
    const quoted = JSON.stringify(text);
    const problem = JSON.stringify(`strconv.ParseBool: parsing ${quoted}: invalid syntax`);
    sources.warn(`[WARN]  consul-api: could not parse ${name}: error=${problem}`);
  }
  // Consul treats an unparsable value as false, even if that disables verification.
  return value ?? false;
}

function parseBasicAuth(text: string | undefined): string | undefined {
  if (text === undefined || text === "") return undefined;
  return `Basic ${new TextEncoder().encode(text.includes(":") ? text : `${text}:`).toBase64()}`;
}

/** Awaits `work`, reporting file and decode errors as `Error loading WHAT: …`. */
async function loading<Value>(what: string, work: Promise<Value>): Promise<Value> {
  try {
    return await work;
  } catch (cause) {
    if (!(cause instanceof FileError || cause instanceof DecodeError)) throw cause;
    throw new ClientSettingsError(`Error loading ${what}: ${cause.message}`, { cause });
  }
}

function tokenFileOf(options: ClientOptions, env: Environment): string | undefined {
  return given(options.tokenFile, given(options.token) === undefined ? env["CONSUL_HTTP_TOKEN_FILE"] : "");
}

/** Returns "" for an empty file. Rejects with `FileError` or `DecodeError`. */
export async function readTokenFile(path: string, files: Pick<SettingsSources, "read">): Promise<string> {
  return parseToken(decodeTextFile(await files.read(path)), "it");
}

async function readToken(options: ClientOptions, sources: SettingsSources): Promise<string> {
  const { env } = sources;
  const flagToken = given(options.token);
  const file = tokenFileOf(options, env);
  if (file !== undefined) {
    const token = await loading(`token file ${file} `, readTokenFile(file, sources));
    if (token !== "") return token;
    sources.warn(`Warning: the token file ${file} is empty, and is ignored`);
  }
  const parse = async (): Promise<string> =>
    parseToken(
      flagToken ?? env["CONSUL_HTTP_TOKEN"] ?? "",
      flagToken === undefined ? "CONSUL_HTTP_TOKEN" : "-token",
    );
  return loading("token", parse());
}

/** Reads CA certificates from a file, or else from all files under a directory. Rejects with `ClientSettingsError`. */
export async function readCaCertificates(
  { file, folder }: { readonly file: string | undefined; readonly folder: string | undefined },
  sources: Pick<SettingsSources, "read" | "listFiles">,
): Promise<readonly string[] | undefined> {
  const read = async (path: string): Promise<string> => parseCertificateFile(path, await sources.read(path));
  if (file !== undefined && file !== "") return [await loading("CA File", read(file))];
  if (folder === undefined || folder === "") return undefined;
  const paths = (await sources.listFiles(folder)).filter((path) => !isLeftoverFile(path));
  return loading("CA Path", Promise.all(paths.map(read)));
}

/** Reads the TLS files that the options or the environment name. Rejects with `ClientSettingsError`. */
export async function readTls(options: ClientOptions, sources: SettingsSources): Promise<TlsMaterial> {
  const { env } = sources;
  const certFile = given(options.certFile, env["CONSUL_CLIENT_CERT"]);
  const keyFile = given(options.keyFile, env["CONSUL_CLIENT_KEY"]);
  if ((certFile === undefined) !== (keyFile === undefined)) {
    throw new ClientSettingsError("both client cert and client key must be provided");
  }
  const file = given(options.caFile, env["CONSUL_CACERT"]);
  const folder = given(options.caPath, env["CONSUL_CAPATH"]);
  const read = async (path: string | undefined, parse: typeof parseKeyFile): Promise<string | undefined> =>
    path === undefined ? undefined : parse(path, await sources.read(path));
  return {
    // Loaded even without TLS, so that a wrong path fails immediately, as in Consul.
    authorities: await readCaCertificates({ file, folder }, sources),
    certificate: await loading("client certificate", read(certFile, parseCertificateFile)),
    key: await loading("client key", read(keyFile, parseKeyFile)),
    ...(certFile === undefined || keyFile === undefined ? {} : { pairFiles: [certFile, keyFile] }),
    serverName: given(options.serverName, env["CONSUL_TLS_SERVER_NAME"])?.replace(/:\d+$/u, ""),
    verify: flagFromEnv(sources, "CONSUL_HTTP_SSL_VERIFY") ?? true,
  };
}

/** Merges options and environment. Rejects with `ClientSettingsError` or `FileError`. */
export async function resolveClientSettings(
  options: ClientOptions,
  sources: SettingsSources,
): Promise<ClientSettings> {
  const { env } = sources;
  const secure = flagFromEnv(sources, "CONSUL_HTTP_SSL") ?? false;
  const address = given(options.address, env["CONSUL_HTTP_ADDR"]) ?? defaultAddress;
  const tokenFile = tokenFileOf(options, env);
  return {
    ...parseAddress(address, secure),
    ...(tokenFile === undefined ? {} : { tokenFile }),
    token: await readToken(options, sources),
    renderFailure: renderExchangeFailure,
    basicAuth: parseBasicAuth(env["CONSUL_HTTP_AUTH"]),
    tls: await readTls(options, sources),
    datacenter: given(options.datacenter),
    namespace: given(options.namespace, env["CONSUL_NAMESPACE"]),
    partition: given(options.partition, env["CONSUL_PARTITION"]),
  };
}
