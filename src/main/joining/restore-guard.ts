/** Keeps an awaited restore from starting a second cluster beside the one that the snapshot comes from. */
import type { Config } from "../../config/config.ts";
import { survivorRemedy } from "../../domain/joining/remedies.ts";
import type { Clock } from "../../lib/clock.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { hostPort, parseHostPort, type Net } from "../../lib/net.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { rpcType } from "../../wire/rpc/rpc-type.ts";
import { statusRaftStats } from "../../wire/rpc/status-methods.ts";
import { fromBindAddress } from "../rpc-source.ts";
import { TlsHandshakeError } from "../../lib/errors/tls-refusal.ts";

const timeoutMs = 3_000;
/** Dial errors that this host causes, and that say nothing about the server. */
const localErrors = new Set(["EMFILE", "ENFILE", "ENOBUFS", "ENOMEM", "EADDRNOTAVAIL", "EADDRINUSE"]);

export interface RestoreGuardDeps {
  readonly config: Config;
  readonly net: Net;
  readonly clock: Clock;
  readonly tls?: { secured(net: Net): Net } | undefined;
}

/** Rejects with `RpcError` if a server at one of these RPC addresses has a log, or may have one. */
export async function requireNoOtherLog(deps: RestoreGuardDeps, addresses: readonly string[]): Promise<void> {
  const others = [...new Set(addresses)].filter(
    (address) => address !== hostPort(deps.config.addresses.rpcAdvertise),
  );
  const obstacles = (await Promise.all(others.map((address) => findObstacles(deps, address)))).flat();
  if (obstacles.length > 0) {
    throw new RpcError(
      `the snapshot's cluster may still run: ${obstacles.join("; ")}. Nothing was restored.\n${survivorRemedy(deps.config.nodeName)}`,
    );
  }
}

async function findObstacles(
  { config, net, clock, tls }: RestoreGuardDeps,
  address: string,
): Promise<string[]> {
  const to = parseHostPort(address);
  if (to === undefined) return [];
  const bound = fromBindAddress(net, config);
  try {
    const connection = await (tls?.secured(bound) ?? bound).connect(to, { timeoutMs });
    connection.write(Uint8Array.of(rpcType.single));
    const call = { method: statusRaftStats, request: {}, timeoutMs, signal: new AbortController().signal };
    const { LastIndex } = await callOnce(connection, clock, call);
    return LastIndex > 0 ? [`the server at ${address} has a log`] : [];
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    // Only the dial fails with this class.
    if (error instanceof NetworkError) {
      return localErrors.has(error.errno) ? [`this host cannot dial ${address} (${error.message})`] : [];
    }
    // Its certificate names no server of this datacenter.
    if (error instanceof TlsHandshakeError && error.certificate !== undefined) return [];
    return [`${address} accepts connections, but does not say whether it has a log (${error.message})`];
  }
}
