/** Invitations. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import {
  Invitation,
  IssuedInvitation,
  invitationCreate,
  invitationLimits,
  invitationList,
  invitationRevoke,
} from "../joining/invitations.ts";
import { list } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { keylessArea, destructive, duration, flag, integerParameter, narrowing, text } from "./operation.ts";
import { datacenter } from "./parameters.ts";
import { rpc } from "./rpc-operation.ts";
import { MachineRemoval, machineRemove } from "../joining/removal.ts";

export const invitationApi = keylessArea(
  "Invitations",
  `Proconsul extensions. An invitation lets machines [join the cluster](../operate/cluster.md). A datacenter holds at most ${invitationLimits.count}. Restoring a snapshot revokes all.`,
  {
    "/v1/operator/invitations": {
      GET: rpc(invitationList, {
        summary: "Lists the invitations that have not expired, without their secrets.",
        query: datacenter,
        response: list(Invitation),
        reply: "Invitations",
      }),
      POST: rpc(invitationCreate, {
        summary: "Creates an invitation. Only this response has its secret.",
        scheduling: "creation",
        hasStrictQuery: true,
        query: {
          ...datacenter,
          server: destructive(flag("Invites a server, which receives the CA's key.")),
          node: narrowing(text("Admits only this node name, even if a node has it already.")),
          ephemeral: destructive(
            flag("Removes each client an hour after it has left, or when gossip reaps it."),
          ),
          uses: integerParameter(`Number of machines: 1 by default, at most ${invitationLimits.uses}.`),
          ttl: narrowing(duration(`Lifetime: 1h by default, at most ${invitationLimits.ttlHours}h.`)),
        },
        request: { Server: "?server", Node: "?node", Uses: "?uses", TTL: "?ttl", Ephemeral: "?ephemeral" },
        response: IssuedInvitation,
        errors: [codes.invalidInvitation],
      }),
    },
    "/v1/operator/machine/{node}": {
      DELETE: rpc(machineRemove, {
        summary:
          "Removes a machine: its tokens and, unless the response has an `Obstacle`, its node, membership and vote.",
        missing: "Missing node name",
        hasStrictQuery: true,
        query: datacenter,
        request: { Node: "{node}" },
        response: MachineRemoval,
      }),
    },
    "/v1/operator/invitation/{id}": {
      DELETE: rpc(invitationRevoke, {
        summary: "Revokes an invitation. Machines that have joined keep their tokens.",
        missing: "Missing invitation ID",
        query: datacenter,
        request: { ID: "{id}" },
        response: bool,
        errors: [codes.noInvitation],
      }),
    },
  },
);
