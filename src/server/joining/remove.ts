/** `Machine.Remove`: retires a machine. Every step is idempotent, so a repeat completes an interrupted call. */
import { deregisterCommand } from "../../fsm/catalog/catalog-commands.ts";
import { propose } from "../../fsm/propose.ts";
import { serversFormQuorum } from "../../ports/consensus.ts";
import type { Member } from "../../ports/members.ts";
import { getNode } from "../../state/catalog/tables.ts";
import { invitations } from "../../state/joining/invitations.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { isServer } from "../../wire/gossip/agent-tags.ts";
import { machineRemove, MachineRemoval } from "../../wire/joining/removal.ts";
import { DeregisterRequest } from "../../wire/structs/catalog.ts";
import type { AclRole, AclToken } from "../../wire/structs/acl.ts";
import { concatSliced, type SlicedWork } from "../../lib/async/sliced-work.ts";
import { changeStamp } from "../change-stamp.ts";
import { endpoint, type AnyEndpoint, type ScopedContext, type ServerContext } from "../context.ts";
import { nodeStatusOf, serverById } from "../known-servers.ts";
import { revokeTokens, tokensOfMachine } from "./tokens.ts";
import { isExpired } from "../../acl/token-expiration.ts";
import { linkValue } from "../../state/acl/link-index.ts";
import { aclRoles, aclTokens } from "../../state/acl/tables.ts";

export function isLive(member: Member | undefined): boolean {
  return member !== undefined && nodeStatusOf(member.status) === "alive";
}

function costsQuorum({ consensus, pool }: ServerContext, removedId: string): boolean {
  const status = consensus.status();
  const voters = status.servers.filter(({ id, voter }) => voter && id !== removedId);
  const live = voters.filter(({ id }) => isLive(serverById(pool, id)?.member));
  return serversFormQuorum(status) && live.length * 2 <= voters.length;
}

/** Returns accessor IDs. Includes the identity from the template `builtin/node`, and from roles. */
function* findTokensWithIdentity({ server, scope }: ScopedContext, name: string): SlicedWork<string[]> {
  const { datacenter } = server.settings;
  const hasIdentity = (holder: Pick<AclRole, "NodeIdentities" | "TemplatedPolicies">): boolean =>
    (holder.NodeIdentities ?? []).some((one) => one?.NodeName === name && one.Datacenter === datacenter) ||
    (holder.TemplatedPolicies ?? []).some(
      (one) =>
        one?.TemplateName === "builtin/node" &&
        one.TemplateVariables?.Name === name &&
        (!one.Datacenters?.length || one.Datacenters.includes(datacenter)),
    );
  const identity = linkValue("identity", name);
  const roles = new Set(
    yield* aclRoles.collectGroup(scope, ["byLink", identity], (role) =>
      hasIdentity(role) ? role.ID : undefined,
    ),
  );

  const pick = (token: AclToken): string | undefined => {
    const isHolder = hasIdentity(token) || (token.Roles ?? []).some(({ ID }) => roles.has(ID));
    return isHolder && !isExpired(token, server.clock.wallMs()) ? token.AccessorID : undefined;
  };
  const links = [identity, ...Array.from(roles, (id) => linkValue("role", id))];
  const accessors = yield* concatSliced(
    links.map((link) => aclTokens.collectGroup(scope, ["byLink", link], pick)),
  );
  return [...new Set(accessors)].sort();
}

export const removeEndpoint: AnyEndpoint = endpoint({
  method: machineRemove,
  handle: async (server, { Node }, caller) => {
    const { consensus, pool, clock, settings } = server;
    const { scope } = caller;
    const name = foldName(Node);

    const Stamp = changeStamp(server, { caller });
    const RevokedTokens = await revokeTokens(server, tokensOfMachine({ server, scope }, name), { caller });
    const RemainingTokens = await clock.slicer.run(findTokensWithIdentity({ server, scope }, name));

    const members = pool.members().filter((one) => foldName(one.name) === name);
    const node = getNode(scope, Node);
    const ids = [node?.ID, ...members.map(({ tags }) => tags["id"])];
    // A renamed server keeps its ID, and its vote.
    const peer = consensus
      .status()
      .servers.find(({ id }) => ids.includes(id) && !isLive(serverById(pool, id)?.member));

    const removal = MachineRemoval.make({
      Node,
      Server: peer !== undefined || members.some(isServer),
      Changed: RevokedTokens.length > 0,
      RevokedTokens,
      RemainingTokens,
      Invitations: invitations
        .all(scope)
        .flatMap(({ ID, ExpiresAt, Used, Uses }) => (ExpiresAt > clock.wallMs() && Used < Uses ? [ID] : [])),
    });
    if (members.some(isLive)) return { ...removal, Obstacle: "alive" };

    if (peer !== undefined) {
      if (costsQuorum(server, peer.id)) return { ...removal, Obstacle: "quorum" };
      await server.autopilot.removeServer(peer.id);
    }

    if (node !== undefined) {
      const request = DeregisterRequest.make({ Datacenter: settings.datacenter, Node: node.Node });
      await propose(consensus, deregisterCommand, { ...request, Stamp });
    }
    for (const member of members) await server.joining?.prune?.(member.name);
    return { ...removal, Changed: removal.Changed || node !== undefined || members.length > 0 };
  },
});
