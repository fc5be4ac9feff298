/**
 * Asks every known server for its view of the cluster. Needs no leader, and runs on client agents too.
 *
 * Servers are discovered through gossip and through the Raft configurations that they report. Consul lacks
 * `Status.Report`, so its reports are assembled from the other status RPCs and marked as partial.
 */
import { makingCallPrefix } from "../../domain/errors/code.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { must } from "../../lib/assert.ts";
import { within } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import type { ConsensusServer, PeerPosition } from "../../ports/consensus.ts";
import { messageOf } from "../../lib/errors.ts";
import type { MemberPool } from "../../ports/members.ts";
import { parseHostPort } from "../../lib/net.ts";
import type { RpcServer } from "../../rpc/service.ts";
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { gettingClientPrefix } from "../../wire/rpc/error-text.ts";
import { RpcError, type RpcMethod } from "../../wire/rpc/method.ts";
import { statusLeader, statusPeers } from "../../wire/rpc/methods.ts";
import { statusPing, statusRaftStats, statusReport } from "../../wire/rpc/status-methods.ts";
import { DCSpecificRequest } from "../../wire/structs/common.ts";
import { ServerReport, SurveyedServer, type ConfiguredServer } from "../../wire/structs/quorum.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { features } from "../../wire/gossip/features.ts";

/** Sends one RPC to one server, without forwarding or retries. */
export type CallOneServer = <Q, R>(
  server: RpcServer,
  call: { readonly method: RpcMethod<Q, R>; readonly request: Q; readonly timeoutMs: number },
) => Promise<R>;

export interface SurveyDeps {
  readonly pool: Pick<MemberPool, "members" | "overruled">;
  readonly clock: Clock;
  readonly datacenter: string;
  readonly call: CallOneServer;
}

export interface SurveyOptions {
  /** This agent's own report, if it is a server. */
  readonly localReport?: ServerReport | undefined;
  /** Makes each server ping the others. */
  readonly probe?: boolean;
  readonly timeoutMs: number;
}

/** Timeout of each server's response in one round of the interlock, and of a ping. */
export const responseTimeoutMs = 1_500;

/** Returns the servers sorted by name. Takes at most twice the timeout, and never rejects. */
export async function survey(deps: SurveyDeps, options: SurveyOptions): Promise<readonly SurveyedServer[]> {
  const send = (servers: readonly SurveyedServer[]): Promise<SurveyedServer[]> =>
    Promise.all(servers.map((server) => queryServer(deps, server, options)));
  const first = await send(knownServers(deps, options.localReport?.Configuration ?? []));
  const configured = first.flatMap(({ Report }) => Report?.Configuration ?? []);
  const others = knownServers(deps, configured).filter(({ ID }) => !first.some((one) => one.ID === ID));
  return [...first, ...(await send(others))].toSorted((a, b) => (a.Name < b.Name ? -1 : 1));
}

/** Returns the positions of the other responding servers that use an external log. Never rejects. */
export async function peerPositions(
  deps: SurveyDeps,
  ownId: string,
  configured: readonly ConsensusServer[],
): Promise<readonly PeerPosition[]> {
  const Configuration = configured.map(toConfiguredServer);
  const localReport = ServerReport.make({ ID: ownId, Configuration });
  return (await survey(deps, { localReport, timeoutMs: responseTimeoutMs })).flatMap(
    ({ Name: name, Report }) =>
      Report === null || Report.ExternalLog === ""
        ? []
        : [{ name, index: Report.LastIndex, term: Report.LastTerm }],
  );
}

/** Returns the last log index of the server at `address`, or `undefined` if it does not respond. */
export function lastIndexAt(deps: SurveyDeps, address: string): Promise<number | undefined> {
  const call = {
    method: statusRaftStats,
    request: statusRaftStats.request.zero,
    timeoutMs: responseTimeoutMs,
  };
  const server = knownServers(deps, [{ ID: address, Address: address, Voter: true }]).findLast(
    ({ Address }) => Address === address,
  );
  return withTimeout(deps.clock, responseTimeoutMs, () =>
    deps.call(rpcServerOf(must(server, "it is configured")), call),
  ).then(
    ({ LastIndex }) => LastIndex,
    () => undefined,
  );
}

export function toConfiguredServer({ id, address, voter }: ConsensusServer): ConfiguredServer {
  return { ID: id, Address: address, Voter: voter };
}

/** Pings the other servers, and returns the failures. */
export async function probeServers(
  deps: SurveyDeps,
  localReport: ServerReport,
  timeoutMs: number,
): Promise<ServerReport["Unreachable"]> {
  const others = knownServers(deps, localReport.Configuration ?? []).filter(
    ({ ID }) => ID !== localReport.ID,
  );
  const ping = { method: statusPing, request: statusPing.request.zero, timeoutMs };
  const failures = others.map((server) =>
    withTimeout(deps.clock, timeoutMs, () => deps.call(rpcServerOf(server), ping)).then(
      () => [],
      (error: unknown) => [{ ID: server.ID, Error: causeOf(error) }],
    ),
  );
  return (await Promise.all(failures)).flat();
}

/** Lists the datacenter's servers in gossip, live ones last: a renamed server has one ID under two names. */
function localMembers({ pool, datacenter }: SurveyDeps): readonly ServerMember[] {
  return serverMembers(pool)
    .filter(({ info }) => info.datacenter === datacenter)
    .toSorted((a, b) => Number(a.member.status === "alive") - Number(b.member.status === "alive"));
}

/** Merges gossip with Raft configurations. Gossip has the current address, which Raft dials too. */
function knownServers(deps: SurveyDeps, configured: readonly ConfiguredServer[]): readonly SurveyedServer[] {
  const known = new Map<string, SurveyedServer>();
  for (const { ID, Address } of configured) {
    known.set(ID, SurveyedServer.make({ ID, Name: Address, Address, Gossip: "unknown" }));
  }
  for (const { member, info, address } of localMembers(deps)) {
    if (member.status === "left" && !known.has(info.id)) continue;
    const server = SurveyedServer.make({
      ID: info.id,
      Name: member.name,
      Address: address,
      Gossip: member.status,
      BootstrapExpect: info.bootstrap ? 1 : info.expect,
      ReadReplica: info.nonVoter,
      Partial: !(Number(member.tags[proconsulFeatureTag]) >= features.operations.level),
    });
    known.set(info.id, server);
  }
  return [...known.values()];
}

async function queryServer(
  deps: SurveyDeps,
  server: SurveyedServer,
  options: SurveyOptions,
): Promise<SurveyedServer> {
  if (server.ID === options.localReport?.ID) {
    return { ...server, Partial: false, Report: options.localReport };
  }
  try {
    const response = await withTimeout(deps.clock, options.timeoutMs, () =>
      fetchReport(deps, server, options),
    );
    if (response.Report.ID === server.ID) return { ...server, ...response };
    return { ...server, Error: `its address belongs to the server with the ID ${response.Report.ID}` };
  } catch (error) {
    return { ...server, Error: causeOf(error) };
  }
}

async function fetchReport(
  deps: SurveyDeps,
  server: SurveyedServer,
  { probe = false, timeoutMs }: SurveyOptions,
): Promise<{ readonly Report: ServerReport; readonly Partial: boolean }> {
  if (!server.Partial) {
    try {
      const call = { method: statusReport, request: { Probe: probe }, timeoutMs };
      return { Report: await deps.call(rpcServerOf(server), call), Partial: false };
    } catch (error) {
      if (!hasCode(error, codes.unknownMethod)) throw error;
    }
  }
  return { Report: await fetchPartialReport(deps, server, timeoutMs), Partial: true };
}

/** Takes IDs and suffrage from gossip, because `Status.Peers` has only addresses. */
async function fetchPartialReport(
  deps: SurveyDeps,
  server: SurveyedServer,
  timeoutMs: number,
): Promise<ServerReport> {
  const to = rpcServerOf(server);
  const request = DCSpecificRequest.make({ Datacenter: deps.datacenter });
  const [stats, leader, peers] = await Promise.all([
    deps.call(to, { method: statusRaftStats, request: statusRaftStats.request.zero, timeoutMs }),
    deps.call(to, { method: statusLeader, request, timeoutMs }),
    deps.call(to, { method: statusPeers, request, timeoutMs }),
  ]);

  const members = new Map(localMembers(deps).map(({ address, info }) => [address, info]));
  return ServerReport.make({
    LastContact: stats.LastContact,
    LastTerm: stats.LastTerm,
    LastIndex: stats.LastIndex,
    ID: server.Gossip === "alive" ? server.ID : (members.get(server.Address)?.id ?? server.ID),
    Role: roleOf(server.Address, leader),
    Leader: leader,
    Configuration: (peers ?? []).map((Address) => {
      const info = members.get(Address);
      return { ID: info?.id ?? Address, Address, Voter: info?.nonVoter !== true };
    }),
  });
}

function roleOf(address: string, leaderAddress: string): string {
  if (leaderAddress === "") return "";
  return address === leaderAddress ? "leader" : "follower";
}

function rpcServerOf({ Name, Address }: SurveyedServer): RpcServer {
  const rpc = parseHostPort(Address);
  if (rpc === undefined) throw new RpcError(`invalid address ${Address}`);
  return { name: Name, rpc };
}

/** Bounds the whole call: the RPC's own timeout excludes the dial. */
export async function withTimeout<T>(clock: Clock, timeoutMs: number, work: () => Promise<T>): Promise<T> {
  const done = await within(
    clock,
    timeoutMs,
    work().then((value) => ({ value })),
  );
  if (done === undefined) throw new RpcError(`no response within ${timeoutMs / 1_000}s`);
  return done.value;
}

/** Returns the reason of a failed call, without the prefixes of the RPC layer. */
export function causeOf(error: unknown): string {
  return [gettingClientPrefix, makingCallPrefix, "failed to get conn: "].reduce(
    (text, prefix) => text.replace(prefix, ""),
    messageOf(error),
  );
}
