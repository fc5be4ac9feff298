/**
 * `auto_config`: a client presents an intro token to the servers and receives its configuration and certificate.
 *
 * This runs before the rest of the agent, which may not know its datacenter or gossip key yet. The response is
 * persisted in the data directory, so the token needs to be valid only once.
 */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import type { LoadedConfig } from "../../config/load.ts";
import { addedJitter, backoffMs } from "../../lib/async/backoff.ts";
import { retry } from "../../lib/async/retry.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, messageOf, ProconsulError } from "../../lib/errors.ts";
import { parseIp, unpackIp } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, parseHostPort, type Net, type NetAddress } from "../../lib/net.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { parseToken } from "../../domain/token-text.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { readTextIfExists, replaceFile } from "../../runtime/data/gossip-files.ts";
import { readOwnFile } from "../../runtime/data/own-file.ts";
import { AgentTls, type IssuedTls } from "../../runtime/tls/agent-tls.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { AutoConfigRequest, AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import { fromBindAddress } from "../rpc-source.ts";

/** In the data directory. Consul reads and writes it too. */
const fileName = "auto-config.json";
const backoff = { firstMs: 1_000, maxMs: 60_000 };
/** Limit of connecting, and again of the call. */
const timeoutMs = 30_000;

class IntroductionError extends ProconsulError {
  readonly code = "introduction";
}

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

/**
 * Returns the persisted response if its certificate is still valid. Otherwise retries until a server responds. Returns
 * `undefined` if `signal` aborts.
 */
export async function getConfigured(
  deps: AutoConfigDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse | undefined> {
  const { config, clock, log } = deps;
  const stored = await loadResponse(deps);
  if (stored !== undefined) return stored;

  log.info("retrieving initial agent auto configuration remotely");
  // All rounds share it, since it suppresses repeated log lines.
  const tls = new AgentTls(config, log.named("tlsutil"));
  const jitter = addedJitter((limit) => deps.random(limit));
  const policy = {
    clock,
    signal,
    isRetryable: (error: unknown) => error instanceof ProconsulError,
    retryMs: (count: number) => backoffMs(backoff, count, jitter),
    onRetry: (error: unknown) => log.error(messageOf(error)),
  };
  try {
    const response = await retry(policy, () => runRound(deps, tls, signal));
    return signal.aborted ? undefined : response;
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  }
}

/** Tries each address of each server in turn, with a new key. Stores and returns the first complete response. */
async function runRound(
  deps: AutoConfigDeps,
  tls: AgentTls,
  signal: AbortSignal,
): Promise<AutoConfigResponse> {
  const { config, clock, log } = deps;
  const JWT = await loadToken(config);
  const { key, request: CSR } = await certificateRequest(config);
  const request = AutoConfigRequest.make({ Datacenter: config.datacenter, Node: config.nodeName, JWT, CSR });

  const call = async (to: NetAddress): Promise<AutoConfigResponse> => {
    signal.throwIfAborted();
    log.debug("making AutoConfig.InitialConfiguration RPC", { addr: hostPort(to) });
    const connection = await tls.connectUncertified(fromBindAddress(deps.net, config), to, { timeoutMs });
    const reply = await callOnce(connection, clock, {
      method: autoConfigInitial,
      request,
      timeoutMs,
      signal,
    });
    if (reply.Config === null || reply.Certificate === null) {
      throw new IntroductionError("the server issued no certificate (connect.enabled)");
    }
    return { ...reply, Certificate: { ...reply.Certificate, PrivateKeyPEM: key } };
  };
  const orLog = <T>(addr: string, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => {
      if (signal.aborted || !(error instanceof ProconsulError)) throw error;
      log.error("AutoConfig.InitialConfiguration RPC failed", { addr, error: error.message });
      return undefined;
    });

  for (const entry of await resolveJoinAddresses({ clock, log, signal }, config.join.configServers)) {
    for (const to of (await orLog(entry, addressesOf(deps, entry))) ?? []) {
      const response = await orLog(hostPort(to), call(to));
      if (response === undefined) continue;
      await storeResponse(config, response);
      return response;
    }
  }
  throw new IntroductionError("No server successfully responded to the auto-config request");
}

async function loadToken({ settings }: Config): Promise<string> {
  const given = settings.text("auto_config.intro_token") ?? "";
  if (given !== "") return parseToken(given, "auto_config.intro_token");

  const setting = "auto_config.intro_token_file";
  const path = settings.text(setting) ?? "";
  const text = await readTextIfExists(path);
  if (text === undefined) throw new IntroductionError(`${setting}: there is no file ${path}`);
  const token = parseToken(text, `${setting}: ${path}`);
  if (token === "") throw new IntroductionError(`${setting}: ${path} is empty`);
  return token;
}

/** Returns the stored response, unless it is missing, damaged or expired. */
async function loadResponse({ config, clock, log }: AutoConfigDeps): Promise<AutoConfigResponse | undefined> {
  if (config.dataDir === undefined) return undefined;
  const path = join(config.dataDir, fileName);
  const text = await readOwnFile(path);
  if (text === undefined) return undefined;

  try {
    const response = AutoConfigResponse.json.parse(parseJsonText(text), "");
    if (response?.Certificate && (response.Certificate.ValidBefore ?? 0) > clock.wallMs()) {
      log.info("read persisted configuration", { path });
      return response;
    }
    log.warn("the persisted configuration has expired: requesting a new one from the servers", { path });
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    // The decoder's message may quote credentials.
    log.warn("the persisted configuration cannot be read: requesting a new one from the servers", { path });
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
export async function storeResponse(config: Config, response: AutoConfigResponse): Promise<void> {
  if (config.dataDir === undefined) return;
  const path = join(config.dataDir, fileName);
  const text = `${JSON.stringify(AutoConfigResponse.json.render(response), undefined, 3)}\n`;
  await replaceFile(path, { aside: `${path}.tmp`, text, mode: 0o600 });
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

/** Resolves an RPC address, whose port is optional. */
export async function addressesOf(
  { config, net }: AutoConfigDeps,
  text: string,
): Promise<readonly NetAddress[]> {
  const given = parseHostPort(text) ?? { host: text.replace(/^\[|\]$/gu, ""), port: config.ports.server };
  return (await net.resolve(given.host)).map((host) => ({ host, port: given.port }));
}
