/** Asks each server of the datacenter for its load. Needs no leader, and runs on client agents too. */
import { proconsulFeatureTag } from "../../wire/gossip/agent-tags.ts";
import { features } from "../../wire/gossip/features.ts";
import { loadTimeoutMs, operatorLoad, type LoadReply, type LoadRequest } from "../../wire/load/methods.ts";
import { AgentLoad, LoadReport } from "../../wire/load/structs.ts";
import { PermissionDeniedError, RpcError } from "../../wire/rpc/method.ts";
import * as codes from "../../domain/errors/codes.ts";
import { serverMembers, type ServerMember } from "../known-servers.ts";
import { causeOf, withTimeout, type SurveyDeps } from "../quorum/survey.ts";

/** A server passes its own report. Without any report, nobody has checked the token, and so no server is named. */
export async function gatherLoad(
  deps: SurveyDeps,
  request: LoadRequest,
  own?: LoadReport,
): Promise<LoadReply> {
  const ownName = own?.Agents?.[0]?.Name;
  const servers = serverMembers(deps.pool).filter(
    ({ member, info }) =>
      info.datacenter === deps.datacenter && member.status !== "left" && member.name !== ownName,
  );

  const call = { method: operatorLoad, request: { ...request, IsRelayed: true }, timeoutMs: loadTimeoutMs };
  const reports = own === undefined ? [] : [own];
  const missing: AgentLoad[] = [];
  const errors: Error[] = [];
  const query = async ({ member, info }: ServerMember): Promise<void> => {
    const fail = (text: string): void =>
      void missing.push(AgentLoad.make({ Name: member.name, Error: text }));
    if (!(Number(member.tags[proconsulFeatureTag]) >= features.load.level)) {
      return fail("runs Consul");
    }
    try {
      const { Reports } = await withTimeout(deps.clock, loadTimeoutMs, () => deps.call(info, call));
      reports.push(...(Reports ?? []));
    } catch (error) {
      errors.push(error as Error);
      fail(causeOf(error));
    }
  };
  await Promise.all(servers.map(query));

  if (reports.length > 0) {
    return { Reports: [...reports, ...missing.map((one) => LoadReport.make({ Agents: [one] }))] };
  }
  if (servers.length === 0) throw new RpcError(codes.noServers.text);
  const failure = errors.find((error) => error instanceof PermissionDeniedError) ?? errors[0];
  if (failure !== undefined) throw failure;
  return { Reports: [] };
}
