/**
 * Exchanges a client's intro token for its configuration and certificate.
 *
 * Servers are called one at a time, because each accepted request creates an ACL token.
 */
import type { Config } from "../../config/config.ts";
import { addedJitter, Backoff } from "../../lib/async/backoff.ts";
import { orAborted } from "../../lib/async/or-aborted.ts";
import { pause } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { isUnexpected } from "../../lib/errors/unexpected.ts";
import type { Log } from "../../lib/log.ts";
import { hostPort, type Net, type NetAddress } from "../../lib/net.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { AgentTls } from "../../runtime/tls/agent-tls.ts";
import { autoConfigInitial } from "../../wire/rpc/auto-config-methods.ts";
import { AutoConfigRequest, type AutoConfigResponse } from "../../wire/structs/auto-config.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import { fromBindAddress } from "../rpc-source.ts";
import { certificateRequest } from "./certificate-request.ts";
import { IntroductionError, readIntroToken } from "./intro-token.ts";
import { addressesOf } from "./rpc-addresses.ts";

/** Applies to the dial and to the call separately. */
const timeoutMs = 30_000;
const retryPolicy = { firstMs: 1_000, maxMs: 60_000 };

export interface AutoConfigDeps {
  readonly config: Config;
  readonly net: Net;
  readonly clock: Clock;
  readonly log: Log;
  /** Uniform integer below `limit`. */
  random(limit: number): number;
}

interface Exchange extends AutoConfigDeps {
  readonly signal: AbortSignal;
  readonly tls: AgentTls;
  readonly csr: string;
  readonly privateKey: string;
}

/**
 * Retries until a server responds, and returns its response with the certificate's private key. Returns `undefined` as
 * soon as `signal` aborts. Rejects with `TlsSetupError` if the agent's TLS files are unusable.
 */
export async function requestResponse(
  deps: AutoConfigDeps,
  signal: AbortSignal,
): Promise<AutoConfigResponse | undefined> {
  const { config, clock, log, random } = deps;
  const tls = new AgentTls(config, log);
  const { request: csr, key: privateKey } = await certificateRequest(config);
  const exchange = { ...deps, signal, tls, csr, privateKey };

  const backoff = new Backoff(retryPolicy, addedJitter(random));
  while (!signal.aborted) {
    try {
      // Neither a DNS lookup nor a dial ends with the signal.
      const response = await orAborted(tryServers(exchange), signal);
      if (response !== undefined) return response;
      log.error("No server successfully responded to the auto-config request");
    } catch (error) {
      if (signal.aborted) break;
      log.error("cannot request the configuration", { error: reasonOf(error, signal) });
    }
    await pause(clock, backoff.nextMs(), signal);
  }
  return undefined;
}

/** Returns the first usable response. Reads the token and resolves the addresses anew, since both may change. */
async function tryServers(exchange: Exchange): Promise<AutoConfigResponse | undefined> {
  const { config, log, signal } = exchange;
  const token = await readIntroToken(config);

  for (const name of await resolveJoinAddresses(exchange, config.join.configServers)) {
    for (const address of await resolveServer(exchange, name)) {
      signal.throwIfAborted();
      const addr = hostPort(address);
      try {
        const response = await callServer(exchange, address, token);
        log.info("received the configuration from a server", { addr });
        return response;
      } catch (error) {
        log.error("AutoConfig.InitialConfiguration RPC failed", { addr, error: reasonOf(error, signal) });
      }
    }
  }
  return undefined;
}

/** Logs a failed lookup, and returns no address for it. */
async function resolveServer(exchange: Exchange, name: string): Promise<readonly NetAddress[]> {
  const { log, signal } = exchange;
  try {
    return await addressesOf(exchange, name);
  } catch (error) {
    log.error("cannot resolve a server address", { addr: name, error: reasonOf(error, signal) });
    return [];
  }
}

async function callServer(
  exchange: Exchange,
  address: NetAddress,
  token: string,
): Promise<AutoConfigResponse> {
  const { config, net, clock, signal, tls, csr, privateKey } = exchange;
  const request = AutoConfigRequest.make({
    Datacenter: config.datacenter,
    Node: config.nodeName,
    JWT: token,
    CSR: csr,
  });
  const connection = await tls.connectUncertified(fromBindAddress(net, config), address, { timeoutMs });
  const response = await callOnce(connection, clock, {
    method: autoConfigInitial,
    request,
    timeoutMs,
    signal,
  });

  if (response.Config === null) throw new IntroductionError("the response has no configuration");
  if (response.Certificate === null) {
    throw new IntroductionError("the response has no certificate: check connect.enabled on the servers");
  }
  return { ...response, Certificate: { ...response.Certificate, PrivateKeyPEM: privateKey } };
}

/** Returns the message of a failure that deserves a retry. Rethrows a bug, and any error after an abort. */
function reasonOf(error: unknown, signal: AbortSignal): string {
  const isBug = !(error instanceof ProconsulError) && isUnexpected(error);
  if (isBug || signal.aborted) throw error;
  return messageOf(error);
}
