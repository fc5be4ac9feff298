/**
 * `auto_config`: a client presents an intro token to the servers and receives its configuration and certificate.
 *
 * This runs before the rest of the agent, which may not know its datacenter or gossip key yet. The response is
 * persisted in the data directory, so the token needs to be valid only once.
 *
 * Source: Consul's auto-config package, for the file and the log lines.
 */
import { join } from "node:path";
import type { Config } from "../../config/config.ts";
import type { LoadedConfig } from "../../config/load.ts";
import { addedJitter, backoffMs } from "../../lib/async/backoff.ts";
import { failover } from "../../lib/async/failover.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { retry, type RetryPolicy } from "../../lib/async/retry.ts";
import type { Clock } from "../../lib/clock.ts";
import { DecodeError, messageOf, ProconsulError, unlessThrown } from "../../lib/errors.ts";
import { parseIp, unpackIp } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, parseHostPort, type Net, type NetAddress } from "../../lib/net.ts";
import { renderSpiffeId } from "../../domain/spiffe.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { replaceFile } from "../../runtime/data/gossip-files.ts";
import { readOwnFile } from "../../runtime/data/own-file.ts";
import { AgentTls, type IssuedTls } from "../../runtime/tls/agent-tls.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { parseJsonText } from "../../wire/schema/parse-json.ts";
import { AutoConfigRequest, AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { readLeaf } from "../../wire/x509/read-leaf.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import { fromBindAddress } from "../rpc-source.ts";
import { IntroductionError, readIntroToken } from "./intro-token.ts";

/** In the data directory. Consul reads and writes it too. */
const fileName = "auto-config.json";
const backoff = { firstMs: 1_000, maxMs: 60_000 };
/** Limit of connecting, and again of the call. */
const timeoutMs = 30_000;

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

/** Dependencies that all passes over the servers share. */
interface FetchDeps extends AutoConfigDeps {
  /** Shared because it suppresses repeated log lines. */
  readonly tls: AgentTls;
  readonly signal: AbortSignal;
}

/**
 * Returns the stored response if its certificate is still valid. Otherwise requests one until a server provides it, and
 * stores it. Returns `undefined` as soon as `signal` aborts. Rejects if the stored file cannot be read.
 */
export async function getConfigured(
  deps: AutoConfigDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse | undefined> {
  try {
    // A lookup or a dial cannot be cancelled, so an abort leaves it behind.
    return (
      (await orAborted(loadResponse(deps), signal)) ?? (await orAborted(fetchResponse(deps, signal), signal))
    );
  } catch (error) {
    if (signal.aborted) return undefined;
    throw error;
  }
}

/** Returns `undefined` if no usable response is stored. */
async function loadResponse({ config, clock, log }: AutoConfigDeps): Promise<AutoConfigResponse | undefined> {
  if (config.dataDir === undefined) return undefined;
  const path = join(config.dataDir, fileName);
  const text = await readOwnFile(path);
  if (text === undefined) return undefined;

  // Drop the decoder's message: it may quote credentials.
  const stored = unlessThrown(DecodeError, () => AutoConfigResponse.json.parse(parseJsonText(text), ""));
  if (stored && (stored.Certificate?.ValidBefore ?? -Infinity) > clock.wallMs()) {
    log.info("read persisted configuration", { path });
    return stored;
  }

  const problem = stored === undefined ? "cannot be read" : "has expired";
  log.warn(`the persisted configuration ${problem}: requesting a new one from the servers`, { path });
  return undefined;
}

/** Repeats passes over the servers, with backoff, until one succeeds. */
function fetchResponse(deps: AutoConfigDeps, signal: AbortSignal): Promise<AutoConfigResponse> {
  const { config, clock, log } = deps;
  const jitter = addedJitter((limit) => deps.random(limit));
  const policy: RetryPolicy = {
    clock,
    signal,
    isRetryable: (error) => error instanceof ProconsulError,
    retryMs: (count) => backoffMs(backoff, count, jitter),
    onRetry: (error) => log.error(messageOf(error)),
  };

  log.info("retrieving initial agent auto configuration remotely");
  const tls = new AgentTls(config, log.named("tlsutil"));
  return retry(policy, () => runPass({ ...deps, tls, signal }));
}

/** Tries each server once, and stores the first response. The token and the servers may differ from the last pass. */
async function runPass(deps: FetchDeps): Promise<AutoConfigResponse> {
  const { config, clock, log, signal } = deps;
  const JWT = await readIntroToken(config);
  const servers = await resolveJoinAddresses({ clock, log, signal }, config.join.configServers);
  const { key, request: CSR } = await certificateRequest(config);
  const request = AutoConfigRequest.make({ Datacenter: config.datacenter, Node: config.nodeName, JWT, CSR });

  const response = await firstSuccess(deps, servers, {
    label: (server) => server,
    run: async (server) =>
      firstSuccess(deps, await addressesOf(deps, server), {
        label: hostPort,
        run: async (to) => withPrivateKey(await callServer(deps, to, request), key),
      }),
  });
  if (response === undefined) {
    throw new IntroductionError("No server successfully responded to the auto-config request");
  }

  await storeResponse(config, response);
  return response;
}

interface TargetStep<Target> {
  /** Renders the target for the log. */
  readonly label: (target: Target) => string;
  readonly run: (target: Target) => Promise<AutoConfigResponse | undefined>;
}

/** Tries one target at a time, and logs each failure. Returns `undefined` if all fail. Rejects after an abort. */
function firstSuccess<Target>(
  { clock, log, signal }: FetchDeps,
  targets: readonly Target[],
  { label, run }: TargetStep<Target>,
): Promise<AutoConfigResponse | undefined> {
  const attempt = async (target: Target): Promise<AutoConfigResponse | undefined> => {
    signal.throwIfAborted();
    try {
      return await run(target);
    } catch (error) {
      if (signal.aborted || !(error instanceof ProconsulError)) throw error;
      log.error("AutoConfig.InitialConfiguration RPC failed", { addr: label(target), error: error.message });
      return undefined;
    }
  };
  const attempts = targets.map((target) => ({ run: () => attempt(target) }));
  return failover(clock, attempts);
}

async function callServer(
  { config, net, clock, log, tls, signal }: FetchDeps,
  to: NetAddress,
  request: AutoConfigRequest,
): Promise<AutoConfigResponse> {
  log.debug("making AutoConfig.InitialConfiguration RPC", { addr: hostPort(to) });
  const connection = await tls.connectUncertified(fromBindAddress(net, config), to, { timeoutMs });
  return callOnce(connection, clock, { method: autoConfigInitial, request, timeoutMs, signal });
}

/** Adds the key to a reply's certificate. Throws `IntroductionError` if the reply is incomplete. */
function withPrivateKey(reply: AutoConfigResponse, key: string): AutoConfigResponse {
  if (reply.Config === null || reply.Certificate === null) {
    throw new IntroductionError("the server issued no certificate (connect.enabled)");
  }
  return { ...reply, Certificate: { ...reply.Certificate, PrivateKeyPEM: key } };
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
