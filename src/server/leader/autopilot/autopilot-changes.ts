/**
 * Plans the next step from the current voters to the selected ones. Pure.
 *
 * A round promotes, or else demotes, or else transfers leadership. Source of that order: hashicorp/raft-autopilot. A
 * lost voter is demoted just before its replacement is promoted: with both, the quorum would depend on the new one.
 */
import { quorumOf } from "./autopilot-core.ts";
import type { Candidate, VoterSelection } from "./autopilot-voters.ts";

/** Working voters are demoted one at a time, so that each is checked against a new view. */
export type RoleChange =
  | { readonly kind: "none" }
  | {
      readonly kind: "promote";
      readonly servers: readonly Candidate[];
      readonly replaced: readonly Candidate[];
    }
  | { readonly kind: "demote" | "transfer"; readonly server: Candidate };

/** Returns the next change. A demotion always leaves a quorum of healthy voters that have just responded. */
export function nextRoleChange(selection: VoterSelection): RoleChange {
  const selected = [...selection.voters];
  const leader = selection.candidates.find(({ state }) => state === "leader");
  if (leader === undefined) return { kind: "none" };
  const servers = selected.filter(({ isVoter }) => !isVoter);
  if (servers.length > 0) return { kind: "promote", servers, replaced: replacedBy(selection, servers) };
  const demoted = selection.candidates
    .filter((one) => one.state === "voter" && !selection.voters.has(one))
    .toSorted((a, b) => Number(isWorking(a)) - Number(isWorking(b)))
    .find((one) => mayDemote(selection, one));
  if (demoted !== undefined) return { kind: "demote", server: demoted };
  const successor = selected.find(({ keepsRoles }) => keepsRoles) ?? selected[0];
  if (selection.voters.has(leader) || successor === undefined || !selected.every(isWorking)) {
    return { kind: "none" };
  }
  return { kind: "transfer", server: successor };
}

/** Returns the lost voters that yield to `promoted`, at most one for each. */
function replacedBy(selection: VoterSelection, promoted: readonly Candidate[]): readonly Candidate[] {
  const voters = selection.candidates.filter(({ isVoter }) => isVoter);
  if (voters.filter(isWorking).length < quorumOf(voters.length)) return [];
  const surplus = Math.max(0, voters.length + promoted.length - selection.wantedCount);
  return voters
    .filter((one) => !one.isEligible && !isWorking(one) && isReplaceable(selection, one))
    .slice(0, Math.min(promoted.length, surplus));
}

function isReplaceable({ migration }: VoterSelection, { zone, isTarget }: Candidate): boolean {
  return zone !== "" || (migration === "ready" && !isTarget);
}

function isWorking({ healthy, hasResponded }: Candidate): boolean {
  return healthy && hasResponded;
}

function mayDemote(selection: VoterSelection, server: Candidate): boolean {
  const { candidates, voters, wantedCount } = selection;
  const remaining = candidates.filter((one) => one.isVoter && one !== server);
  if (remaining.filter(isWorking).length < quorumOf(remaining.length)) return false;
  if (isWorking(server) && (voters.size === 0 || ![...voters].every(isWorking))) return false;
  if (server.isReadReplica || server.isEligible) return true;
  // A lost voter yields only to a replacement. Otherwise dead server cleanup decides, within its own limits.
  return isReplaceable(selection, server) && remaining.length >= wantedCount;
}
