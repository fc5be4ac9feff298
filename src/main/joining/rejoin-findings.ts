/** Adds to a diagnosis the repair of an agent whose gossip key, CA or tokens are stale. */
import { shellWord } from "../../lib/text/shell-word.ts";
import { withWarning } from "../../http/operator/denied-registrations.ts";
import { finding } from "../../server/quorum/finding.ts";
import type { QuorumDiagnosis } from "../../wire/structs/quorum.ts";

interface OwnMembership {
  readonly nodeName: string;
  /** Gossip lists no other live member. */
  readonly isAlone: boolean;
}

export function withRejoinAdvice(
  diagnosis: QuorumDiagnosis,
  { nodeName, isAlone }: OwnMembership,
): QuorumDiagnosis {
  const servers = diagnosis.Servers ?? [];
  const isServer = servers.some(({ Name }) => Name === nodeName);
  const caution =
    isServer && ["", nodeName].includes(diagnosis.Leader)
      ? " Do so only if another server leads and has your data: this one may have the last copy, and the fault may be on the others."
      : "";
  const flags = `${isServer ? "-server " : ""}-node=${shellWord(nodeName)}`;
  const advice = `If "cluster init" or "cluster join" set up this machine, run "proconsul cluster invite ${flags}" on a working server instead, and the printed command here.${caution}`;

  const reachesServer = servers.some(({ Name, Report }) => Name !== nodeName && Report !== null);
  const Findings =
    diagnosis.Findings?.map((one) =>
      one.Kind === "agent-token" || (one.Kind === "tls" && !reachesServer)
        ? { ...one, Remedy: `${one.Remedy} ${advice}` }
        : one,
    ) ?? null;

  if (!isAlone || !reachesServer) return { ...diagnosis, Findings };
  return withWarning(
    { ...diagnosis, Findings },
    finding("warning", "no-gossip", {
      fact: "This agent reaches other servers over RPC, but gossips with no member.",
      remedy: `Run "proconsul join ADDRESS" here with the address of each other server. If that fails, check the gossip port. After a missed key rotation, set encrypt to the current key, move serf/*.keyring out of the data directory, and restart. ${advice}`,
    }),
  );
}
