/**
 * `auto_config`: a client presents an intro token to the servers and receives its configuration and certificate.
 *
 * This runs before the rest of the agent, which may not know its datacenter or gossip key yet. The response is
 * persisted in the data directory, so the token needs to be valid only once. Source: Consul's auto-config package.
 */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import type { LoadedConfig } from "../../config/load.ts";
import { addedJitter, Backoff } from "../../lib/async/backoff.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, ProconsulError } from "../../lib/errors.ts";
import { parseIp, unpackIp } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, parseHostPort, type Net, type NetAddress } from "../../lib/net.ts";
import { pause } from "../../lib/async/pause.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { parseToken } from "../../domain/token-text.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { readTextIfExists, replaceFile } from "../../runtime/data/gossip-files.ts";
import { AgentTls, type IssuedTls } from "../../runtime/tls/agent-tls.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { AutoConfigRequest, AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import { fromBindAddress } from "../rpc-source.ts";

const callTimeoutMs = 30_000;
const retryPolicy = { firstMs: 1_000, maxMs: 60_000 };
/** The file holds credentials that allow impersonating the agent. */
const fileMode = 0o600;

export interface AutoConfigDeps {
  readonly config: Config;
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

/** The response with which a client has started. */
export interface Enrolment {
  readonly response: AutoConfigResponse;
  /** Loads the configuration that a start with `response` would have. Rejects with `ConfigError`. */
  readonly loadWith: (response: AutoConfigResponse) => Promise<LoadedConfig>;
}

/** The intro token is unavailable, or the servers' response is unusable. */
class AutoConfigError extends ProconsulError {
  readonly code = "introduction";
}

/**
 * Returns the persisted response if its certificate is still valid. Otherwise retries until a server responds. Returns
 * `undefined` if `signal` aborts.
 */
export async function getConfigured(
  deps: AutoConfigDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse | undefined> {
  const { config, clock, log, random } = deps;
  const stored = await readPersisted(deps);
  if (stored !== undefined) return stored;
  log.info("retrieving initial agent auto configuration remotely");
  const tls = new AgentTls(config, log.named("tlsutil"));
  const backoff = new Backoff(retryPolicy, addedJitter(random));
  while (!signal.aborted) {
    try {
      const response = await requestFromServers(deps, tls, signal);
      await persistAutoConfig(config, response);
      return response;
    } catch (error) {
      if (signal.aborted) break;
      if (!(error instanceof ProconsulError)) throw error;
      log.error(error.message);
      await pause(clock, backoff.nextMs(), signal);
    }
  }
  return undefined;
}

/** Extracts the TLS material for server connections from a response. */
export function issuedTls({ Config: pushed, CARoots: roots, ...response }: AutoConfigResponse): IssuedTls {
  return {
    cert: response.Certificate?.CertPEM ?? "",
    key: response.Certificate?.PrivateKeyPEM ?? "",
    serverAuthorities: response.ExtraCACertificates,
    clientAuthorities: (roots?.Roots ?? []).map(({ RootCert }) => RootCert),
    verifyServerHostname: pushed?.TLS?.VerifyServerHostname === true,
  };
}

/** Persists a response for the next start. Rejects if the file cannot be written. */
export async function persistAutoConfig(config: Config, response: AutoConfigResponse): Promise<void> {
  const path = fileOf(config);
  if (path === undefined) return;
  const text = `${JSON.stringify(AutoConfigResponse.json.render(response), undefined, 3)}\n`;
  await replaceFile(path, { aside: `${path}.tmp`, text, mode: fileMode });
}

function fileOf({ dataDir }: Config): string | undefined {
  return dataDir === undefined ? undefined : join(dataDir, "auto-config.json");
}

async function readPersisted({
  config,
  clock,
  log,
}: AutoConfigDeps): Promise<AutoConfigResponse | undefined> {
  const path = fileOf(config);
  const text = path === undefined ? undefined : await readTextIfExists(path);
  if (text === undefined) return undefined;
  try {
    const stored = AutoConfigResponse.json.parse(parseJsonText(text), "") ?? undefined;
    if ((stored?.Certificate?.ValidBefore ?? 0) > clock.wallMs()) {
      log.info("read persisted configuration", { path });
      return stored;
    }
    log.warn("the persisted configuration has expired: requesting a new one from the servers", { path });
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // Omit the decoder's message, which may quote secrets from the file.
    log.warn("the persisted configuration cannot be read: requesting a new one from the servers", { path });
  }
  return undefined;
}

/** Returns the first successful response. Logs each failure, and rejects if all servers fail. */
async function requestFromServers(
  deps: AutoConfigDeps,
  tls: AgentTls,
  signal: AbortSignal,
): Promise<AutoConfigResponse> {
  const { config, clock, log } = deps;
  const net = fromBindAddress(deps.net, config);
  const { key, request } = await buildRequest(config);
  const logFailure = (addr: string, error: unknown): readonly never[] => {
    if (!(error instanceof ProconsulError)) throw error;
    log.error("AutoConfig.InitialConfiguration RPC failed", { addr, error: error.message });
    return [];
  };

  for (const address of await resolveJoinAddresses({ clock, log, signal }, config.join.configServers)) {
    for (const server of await addressesOf(deps, address).catch((error: unknown) =>
      logFailure(address, error),
    )) {
      try {
        signal.throwIfAborted();
        log.debug("making AutoConfig.InitialConfiguration RPC", { addr: hostPort(server) });
        const connection = await tls.connectUncertified(net, server, { timeoutMs: callTimeoutMs });
        const call = { method: autoConfigInitial, request, timeoutMs: callTimeoutMs, signal };
        const response = await callOnce(connection, clock, call);
        if (response.Config === null || response.Certificate === null) {
          throw new AutoConfigError("the server issued no certificate (connect.enabled)");
        }
        return { ...response, Certificate: { ...response.Certificate, PrivateKeyPEM: key } };
      } catch (error) {
        logFailure(hostPort(server), error);
      }
    }
  }

  throw new AutoConfigError("No server successfully responded to the auto-config request");
}

async function buildRequest(
  config: Config,
): Promise<{ readonly key: string; readonly request: AutoConfigRequest }> {
  const token = await introToken(config);
  const { key, request: signing } = await certificateRequest(config);
  const given = { Datacenter: config.datacenter, Node: config.nodeName, JWT: token, CSR: signing };
  return { key, request: AutoConfigRequest.make(given) };
}

/** Generates a private key and a CSR. The servers fill in the trust domain. */
export async function certificateRequest(
  config: Config,
): Promise<{ readonly key: string; readonly request: string }> {
  const { datacenter, nodeName: agent } = config;
  // Import lazily: the certificate library is slow to load.
  const { leafTools } = await import("../../runtime/certificates/leaf-tools.ts");
  return leafTools.request({
    uri: renderSpiffeId({ kind: "agent", host: "unknown", partition: "default", datacenter, agent }),
    ...requestedNames(config),
  });
}

function requestedNames({ settings }: Config): Record<"dnsNames" | "ipAddresses", readonly string[]> {
  const names =
    settings.bool("auto_encrypt.tls") === true
      ? { dns: settings.strings("auto_encrypt.dns_san"), ip: settings.strings("auto_encrypt.ip_san") }
      : { dns: settings.strings("auto_config.dns_sans"), ip: settings.strings("auto_config.ip_sans") };
  return { dnsNames: ["localhost", ...names.dns], ipAddresses: ["127.0.0.1", "::1", ...names.ip] };
}

/** Tests whether a certificate's SANs differ from the configured ones. False if it cannot be parsed. */
export function hasOtherNames(config: Config, pem: string): boolean {
  const render = (names: readonly string[], addresses: readonly Uint8Array[]): string =>
    [...new Set([...names.map((name) => name.toLowerCase()), ...addresses.map((ip) => unpackIp(ip) ?? "")])]
      .toSorted()
      .join();
  const { dnsNames, ipAddresses } = requestedNames(config);
  const wanted = render(
    dnsNames,
    ipAddresses.map((text) => parseIp(text)).filter((ip) => ip !== undefined),
  );

  try {
    const { names } = readLeaf(pem);
    return render(names?.dnsNames ?? [], names?.addresses ?? []) !== wanted;
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return false;
  }
}

async function introToken({ settings }: Config): Promise<string> {
  const given = settings.text("auto_config.intro_token") ?? "";
  if (given !== "") return parseToken(given, "auto_config.intro_token");
  const path = settings.text("auto_config.intro_token_file") ?? "";
  const text = await readTextIfExists(path);
  if (text === undefined) throw new AutoConfigError(`auto_config.intro_token_file: there is no file ${path}`);
  const token = parseToken(text, `auto_config.intro_token_file: ${path}`);
  if (token === "") throw new AutoConfigError(`auto_config.intro_token_file: ${path} is empty`);
  return token;
}

/** Resolves an RPC address, whose port is optional. */
export async function addressesOf(
  { config, net }: AutoConfigDeps,
  text: string,
): Promise<readonly NetAddress[]> {
  const given = parseHostPort(text) ?? { host: text.replace(/^\[|\]$/gu, ""), port: config.ports.server };
  return (await net.resolve(given.host)).map((host) => ({ host, port: given.port }));
}
