/** Finds a server that the invitation's CA vouches for, and presents the invitation to it. */
import { isCloudQuery } from "../../config/join-query.ts";
import { makingCallPrefix } from "../../domain/errors/code.ts";
import { joinRefused } from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { messageOf, ProconsulError } from "../../lib/errors.ts";
import { silentLog, type Log } from "../../lib/log.ts";
import { hostPort, parseHostPort, type NetAddress } from "../../lib/net.ts";
import { escapeInline } from "../../lib/text/characters.ts";
import { callOnce } from "../../rpc/single-call.ts";
import { systemClock as clock } from "../../runtime/clock.ts";
import { openJoinChannel, type ServerTrust } from "../../runtime/joining/channel.ts";
import { systemNet } from "../../runtime/net/system-net.ts";
import { serverNameOf } from "../../runtime/tls/agent-tls.ts";
import type { InvitationText } from "../../domain/joining/invitation-text.ts";
import { clusterDescribe, clusterJoin } from "../../wire/joining/methods.ts";
import type { JoinReply, JoinRequest } from "../../wire/joining/structs.ts";
import { resolveJoinAddresses } from "../gossip/cloud-join.ts";
import type { LogIdentity } from "./local-log.ts";
import { SetupError } from "./machine.ts";
import { authoritiesByHash } from "./progress.ts";

const defaultPort = 8300;
const timeoutMs = 30_000;
/** Issued certificates are backdated by one minute. */
const skewMaxMs = 60_000;

export interface FoundCluster {
  readonly trust: ServerTrust;
  readonly identity: LogIdentity;
  /** The server that responded comes first. */
  readonly servers: readonly NetAddress[];
  /** This machine's address on the route to that server. */
  readonly sourceAddress: string;
}

export function parseServerAddress(text: string): NetAddress {
  return parseHostPort(text) ?? { host: text.replace(/^\[|\]$/gu, ""), port: defaultPort };
}

function reasonOf(error: unknown): string {
  return escapeInline(messageOf(error).replaceAll(makingCallPrefix, ""));
}

function describeFailure(address: string, error: unknown): string {
  if (!(error instanceof ProconsulError)) throw error;
  return `  ${address}: ${reasonOf(error)}`;
}

export async function resolveServers(
  addresses: readonly string[],
  failures: string[],
): Promise<readonly NetAddress[]> {
  const collect: Log["warn"] = (message, fields) =>
    void failures.push(`  ${[message, ...Object.values(fields ?? {})].join(": ")}`);
  const log: Log = { ...silentLog, named: () => log, warn: collect, error: collect };
  const deps = { clock, log, signal: new AbortController().signal };
  const servers: NetAddress[] = [];
  for (const address of addresses) {
    // A port that a cloud returns is the gossip port.
    const port = isCloudQuery(address) ? defaultPort : parseServerAddress(address).port;
    for (const text of await resolveJoinAddresses(deps, [address])) {
      try {
        const hosts = await systemNet.resolve(parseServerAddress(text).host);
        servers.push(...hosts.map((host) => ({ host, port })));
      } catch (error) {
        failures.push(describeFailure(text, error));
      }
    }
  }
  return servers;
}

async function verifyServer(
  server: NetAddress,
  { caHash, datacenter, domain }: InvitationText,
): Promise<Omit<FoundCluster, "servers">> {
  const call = { method: clusterDescribe, request: {}, timeoutMs, signal: new AbortController().signal };
  const { CAs, TimeMs } = await callOnce(await openJoinChannel(server, "unverified"), clock, call);
  const authority = authoritiesByHash((CAs ?? []).join("\n")).get(caHash);
  if (authority === undefined) {
    throw new SetupError("it does not have the invitation's CA, so it belongs to another cluster");
  }
  const skewMs = clock.wallMs() - TimeMs;
  if (Math.abs(skewMs) > skewMaxMs) {
    throw new SetupError(
      `this machine's clock is ${Math.round(Math.abs(skewMs) / 1_000)} seconds ${skewMs > 0 ? "ahead of" : "behind"} the server's: synchronize them`,
    );
  }
  const trust = { authority, serverName: serverNameOf(datacenter, domain) };
  const connection = await openJoinChannel(server, trust);
  const sourceAddress = connection.local.host;
  return { trust, sourceAddress, identity: await callOnce(connection, clock, call) };
}

/** Sends no secret. */
export async function findCluster(
  addresses: readonly string[],
  invitation: InvitationText,
): Promise<FoundCluster> {
  const failures: string[] = [];
  const servers = await resolveServers(addresses, failures);
  for (const [index, server] of servers.entries()) {
    try {
      return { ...(await verifyServer(server, invitation)), servers: servers.slice(index) };
    } catch (error) {
      failures.push(describeFailure(hostPort(server), error));
    }
  }
  throw new SetupError(
    ["found no usable server, and did not send the invitation's secret.", ...failures].join("\n"),
  );
}

export async function enroll({ servers, trust }: FoundCluster, request: JoinRequest): Promise<JoinReply> {
  const failures: string[] = [];
  const call = { method: clusterJoin, request, timeoutMs, signal: new AbortController().signal };
  for (const server of servers) {
    try {
      return await callOnce(await openJoinChannel(server, trust), clock, call);
    } catch (error) {
      if (hasCode(error, joinRefused)) throw new SetupError(reasonOf(error), { cause: error });
      failures.push(describeFailure(hostPort(server), error));
    }
  }
  throw new SetupError(
    ["no server completed the join. Repeat the command: that spends no further use.", ...failures].join("\n"),
  );
}
