/** Explains the state of the quorum, and answers whether a server may stop. */
import * as codes from "../../../domain/errors/codes.ts";
import { hasCode, isDenial } from "../../../domain/errors/match.ts";
import { StatusError } from "../../../client/http/errors.ts";
import { diagnoseQuorum, mayStop, type Diagnosis } from "../../../client/operator/diagnose.ts";
import { renderGoDuration } from "../../../lib/go/duration.ts";
import { boolFlag, durationFlag } from "../../../lib/go/flag-table.ts";
import { clientFlags, connect } from "../../client-flags.ts";
import { defineCommand, orFail, takeArgument, type CommandContext } from "../../command.ts";
import { printJson, formatFlag, isJsonWanted } from "../../output/format.ts";
import { withProgress } from "../../output/progress.ts";

/** Exit code 1 means that the command itself failed. */
const exitCodes: Readonly<Record<string, number>> = { passing: 0, warning: 2, critical: 3 };

function explainFailure(reason: string, error: Error): string {
  const isToken = isDenial(reason) || hasCode(reason, codes.noLeader, codes.noServers);
  const hint = isToken
    ? "\nThe token needs agent permissions on this node. Without a leader, use the agent's acl.tokens.agent_recovery." +
      '\nAfter "cluster init" or "cluster join", pass it with -token-file=/etc/proconsul.d/recovery.token.'
    : error instanceof StatusError && error.status === 404
      ? "\nThis command needs a current Proconsul agent, which may be a client."
      : "";
  return `Error querying the agent: ${reason}${hint}`;
}

export const diagnoseCommand = defineCommand({
  usage: "operator diagnose [options]",
  writes: "nothing",
  about: `Queries every server, and explains why there is no leader, which servers are missing and what is safe to do.

    $ {program} operator diagnose

Works through any agent, and needs no leader.`,
  exitCodes: {
    0: "all is well",
    1: "the agent could not be queried",
    2: "there is a leader, but a problem",
    3: "there is no leader or more than one cluster, or servers hold different data",
  },
  flags: { ...clientFlags, format: formatFlag },
  run: async (context) => {
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(context.flags);
    const client = await connect(context);
    const { diagnosis, json } = await orFail(
      withProgress(context.host, "Querying the servers", () => diagnoseQuorum(client)),
      explainFailure,
    );
    if (isJson) context.out(JSON.stringify(json, null, 2));
    else print(context, diagnosis);
    return exitCodes[diagnosis.Status] ?? 1;
  },
});

function print(
  { out, table, inline }: Pick<CommandContext, "out" | "table" | "inline">,
  diagnosis: Diagnosis,
): void {
  const { Leader, Voters, Quorum, FailureTolerance, Critical, Findings, Servers } = diagnosis;
  const mayHaveLeader =
    Voters.length === 0 ||
    Findings.some(({ Kind }) => Kind === "leader-unreachable") ||
    Servers.some(({ Gossip, Report }) => Gossip === "alive" && Report === undefined);
  if (Leader === "") out(mayHaveLeader ? "This agent finds no leader." : "The cluster has no leader.");
  else {
    out(
      inline(
        `${Leader} is the leader. Voters: ${Voters.length}, quorum: ${Quorum}, failure tolerance: ${FailureTolerance}.`,
      ),
    );
  }

  if (Critical.length > 0) {
    const warning =
      Critical.length < Quorum
        ? "Writes may fail, because only these voters are healthy"
        : "Losing any one of these servers stops the cluster";
    out(inline(`${warning}: ${Critical.join(", ")}.`));
  }

  for (const { Severity, Fact, Remedy } of Findings) {
    out(`\n[${Severity}] ${inline(Fact)}`);
    if (Remedy !== "") out(`  ${inline(Remedy)}`);
  }
  if (Servers.length === 0) return;
  // Raft records a vote by address, which a replaced server shares with its successor.
  const nameAt = (address: string): string => {
    const [only, other] = Servers.filter((one) => one.Address === address);
    return only === undefined || other !== undefined ? address : only.Name;
  };
  out("");
  table([
    ["Node", "Address", "Gossip", "Voter", "Role", "Term", "Voted For", "Last Index", "Last Term"],
    ...Servers.map(({ Name, Address, Gossip, Partial, Report }) => [
      Name,
      Address,
      Gossip,
      Voters.length === 0 && Report === undefined ? "?" : String(Voters.includes(Name)),
      ...(Report === undefined
        ? ["-", "-", "-", "-", "-"]
        : [
            Report.Role || "?",
            Partial ? "?" : String(Report.Term),
            Partial ? "?" : nameAt(Report.VotedFor) || "-",
            String(Report.LastIndex),
            String(Report.LastTerm),
          ]),
    ]),
  ]);
}

export const mayStopCommand = defineCommand({
  usage: "operator may-stop [options]",
  writes: "cluster",
  about: `Checks whether the agent can stop without loss of quorum.

    $ {program} operator may-stop -wait=5m -hold=1m && reboot`,
  exitCodes: {
    0: "the agent may stop",
    1: "the agent could not be queried",
    2: "a stop would cost the quorum",
  },
  flags: {
    ...clientFlags,
    format: formatFlag,
    wait: durationFlag("Maximum time to wait for a yes; at most 10m.", 0n),
    hold: durationFlag(
      "After a yes, makes the other servers count this one as stopped for so long; at most 10m.",
      0n,
    ),
    leave: boolFlag("Check for a leave, which also shrinks the quorum."),
  },
  run: async (context) => {
    takeArgument(context.args, "none");
    const isJson = isJsonWanted(context.flags);
    const { wait, hold, leave } = context.flags;
    const options = {
      wait: renderGoDuration(wait),
      hold: hold === 0n ? undefined : renderGoDuration(hold),
      leave,
    };
    const client = await connect(context);
    const { MayStop, Reason } = await orFail(
      withProgress(context.host, "Waiting until the agent may stop", () => mayStop(client, options)),
      explainFailure,
    );
    if (isJson) printJson(context, { MayStop, Reason });
    else context.out(context.inline(`${MayStop ? "Yes" : "No"}: ${Reason}.`));
    return MayStop ? 0 : 2;
  },
});
