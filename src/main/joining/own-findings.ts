/** Problems of this agent's own membership, which a survey of the servers cannot show. */
import type { Agent } from "../../agent/agent.ts";
import { RequestTimeout } from "../../client/http/request-timeout.ts";
import type { ExposurePoint } from "../../config/exposure.ts";
import * as codes from "../../domain/errors/codes.ts";
import { hasCode } from "../../domain/errors/match.ts";
import {
  agentTokenRemedy,
  awaitsRestoreRemedies,
  awaitsRestoreText,
  joinRemedy,
  lostNameRemedy,
  nameConflictRemedy,
} from "../../domain/joining/remedies.ts";
import { withWarning } from "../../http/operator/denied-registrations.ts";
import { pause } from "../../lib/async/pause.ts";
import { finding } from "../../server/quorum/finding.ts";
import { findOverruledFailures } from "../../server/quorum/overruled-failures.ts";
import type { NodeFilter, QuorumService } from "../../server/quorum/server-quorum.ts";
import { findUnsupportedReleases } from "../../server/quorum/unsupported-releases.ts";
import { aclTokenRead } from "../../wire/rpc/acl-methods.ts";
import type { QuorumDiagnosis, QuorumFinding } from "../../wire/structs/quorum.ts";
import type { AgentCore } from "../agent-core.ts";
import { withRejoinAdvice } from "./rejoin-findings.ts";

const tokenTimeoutMs = 2_000;
const retryMs = 50;
/** A lasting conflict recurs with each push/pull exchange. */
const conflictAgeMaxMs = 120_000;

/** Returns the core's quorum service, with this agent's own findings in its diagnosis. */
export function withOwnFindings(agent: Agent, core: AgentCore): QuorumService {
  const { quorum } = core;
  return {
    diagnose: async (readable) => {
      const diagnosis = await diagnose(agent, core, readable);
      const { nodeName } = agent.settings;
      const isAlone = core.pools.lan
        .members()
        .every(({ name, status }) => name === nodeName || status !== "alive");
      return withRejoinAdvice(diagnosis, { nodeName, isAlone });
    },
    // Stays ready while it awaits its restore, because scripts wait for that before they restore.
    readiness: async () => ({
      ...(await quorum.readiness()),
      ...(core.pendingRestore?.() && { Reason: awaitsRestoreText }),
    }),
    requestStop: (request) => quorum.requestStop(request),
  };
}

async function diagnose(agent: Agent, core: AgentCore, readable?: NodeFilter): Promise<QuorumDiagnosis> {
  const surveyed = await core.quorum.diagnose();
  const { nodeName } = agent.settings;
  if (core.pendingRestore?.() !== undefined) {
    const fact = `Reads, writes and other agents are refused: ${awaitsRestoreText}.`;
    const remedy = `${awaitsRestoreRemedies(nodeName).join(" ")} Without the Linux package, give the "cluster" commands -config-dir.`;
    return {
      ...surveyed,
      Status: "critical",
      Findings: [finding("critical", "awaits-restore", { fact, remedy })],
    };
  }

  const { joinProblems, nameConflict, isShutDown } = core.pools.lan;
  const overruled = await findOverruledFailures(surveyed.Servers ?? [], core.pools.lan.members(), readable);
  let diagnosis = withFinding(surveyed, overruled);
  diagnosis = withFinding(diagnosis, await findUnsupportedReleases(core.pools.lan.members(), readable));

  if (
    nameConflict !== undefined &&
    (isShutDown || agent.clock.monotonicMs() - nameConflict.atMs < conflictAgeMaxMs)
  ) {
    const fact = `The node at ${nameConflict.address} has claimed this agent's name, ${nodeName}.${isShutDown ? " This agent has stopped gossiping." : ""}`;
    diagnosis = withWarning(
      diagnosis,
      finding("warning", "name-conflict", { fact, remedy: nameConflictRemedy }),
    );
  } else if (isShutDown) {
    const fact = `Another node with this agent's ID has claimed its name, ${nodeName}. This agent has stopped gossiping.`;
    diagnosis = withWarning(diagnosis, finding("warning", "name-conflict", { fact, remedy: lostNameRemedy }));
  }

  if (diagnosis.Leader !== "") {
    diagnosis = withFinding(diagnosis, await core.findMissingTokens?.(readable));
    const [token] = await checkAgentToken(agent, core);
    if (token?.isOpen !== true) return diagnosis;
    const fact = `On this agent, ${token.fact}.`;
    return withWarning(
      diagnosis,
      finding("warning", "agent-token", {
        fact,
        remedy: `Run ${token.remedy}.`,
      }),
    );
  }

  if (joinProblems.length === 0 || diagnosis.Servers?.some(({ Name }) => Name !== nodeName)) return diagnosis;
  const failures = joinProblems.map((problem) =>
    finding("critical", "join-failed", { fact: `${problem}.`, remedy: joinRemedy(problem) }),
  );
  return { ...diagnosis, Findings: [...failures, ...(diagnosis.Findings ?? [])] };
}

function withFinding(diagnosis: QuorumDiagnosis, found: QuorumFinding | undefined): QuorumDiagnosis {
  if (found === undefined) return diagnosis;
  if (found.Severity === "warning") return withWarning(diagnosis, found);
  return { ...diagnosis, Findings: [...(diagnosis.Findings ?? []), found] };
}

/** Resolves a token that the leader knows, but a follower may still lack. Gives up once `signal` aborts. */
async function onceReplicated<T>(
  resolve: () => Promise<T>,
  clock: Agent["clock"],
  signal: AbortSignal,
): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await resolve();
    } catch (error) {
      if (!hasCode(error, codes.aclNotFound)) throw error;
    }
    await pause(clock, retryMs, signal);
  }
  return undefined;
}

/** Checks that the agent token may write this node. Returns no item if it is unset, or if no server can tell. */
export async function checkAgentToken(
  agent: Agent,
  { rpc, access }: AgentCore,
): Promise<readonly ExposurePoint[]> {
  const secret = agent.tokens.of("agent");
  if (access === undefined || secret === "") return [];

  const { nodeName, datacenter } = access.settings;
  const remedy = agentTokenRemedy(nodeName, datacenter);
  const item = (isOpen: boolean, fact: string): readonly ExposurePoint[] => [
    { name: "agent token", title: "agent token", isOpen, fact, remedy },
  ];
  const unknown = item(true, "the agent token is unknown to the servers");

  using timeout = new RequestTimeout(agent.clock, new AbortController().signal, tokenTimeoutMs);
  try {
    // Without a server's response, the authorizer would reflect only the down policy.
    const request = { Datacenter: datacenter, Token: secret, TokenID: secret, TokenIDType: "secret" };
    const { Token } = await rpc.call(
      aclTokenRead,
      { ...aclTokenRead.request.zero, ...request },
      timeout.signal,
    );
    if (Token === null) return unknown;

    const authorizer = await onceReplicated(
      async () => access.authorizer(secret),
      agent.clock,
      timeout.signal,
    );
    if (authorizer === undefined) return [];
    const mayWrite = authorizer.may("node:write", nodeName);
    return item(
      !mayWrite,
      `the agent token ${mayWrite ? "has" : "lacks"} node:write on ${nodeName} in the datacenter ${datacenter}`,
    );
  } catch (error) {
    return hasCode(error, codes.aclNotFound) ? unknown : [];
  }
}

/** Returns an item only if the bootstrap is open. Servers, also Consul's, reveal that when they refuse a token. */
export async function checkAclBootstrap(
  { clock }: Agent,
  { rpc, access }: AgentCore,
  primaryDatacenter: string,
): Promise<readonly ExposurePoint[]> {
  if (access?.settings.datacenter !== primaryDatacenter) return [];
  using timeout = new RequestTimeout(clock, new AbortController().signal, tokenTimeoutMs);
  const probe = { Datacenter: primaryDatacenter, Token: "bootstrap-probe", TokenIDType: "accessor" };
  const isOpen = await rpc
    .call(aclTokenRead, { ...aclTokenRead.request.zero, ...probe }, timeout.signal)
    .then(
      () => false,
      (error: unknown) => hasCode(error, codes.bootstrapOpen),
    );
  const fact = "any caller can obtain a management token";
  return isOpen
    ? [{ name: "acl bootstrap", title: "ACL bootstrap", isOpen, fact, remedy: '"proconsul acl bootstrap"' }]
    : [];
}

/** Returns the items of `operator security` that need a server's response. */
export async function checkAcls(
  agent: Agent,
  core: AgentCore,
  primaryDatacenter: string,
): Promise<readonly ExposurePoint[]> {
  const checks = [checkAgentToken(agent, core), checkAclBootstrap(agent, core, primaryDatacenter)];
  return (await Promise.all(checks)).flat();
}
