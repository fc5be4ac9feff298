/** Invitations: their records, log command and RPCs. Proconsul extensions. */
import { features } from "../gossip/features.ts";
import { ChangeStamp } from "../kv/structs.ts";
import { leaderRead, write } from "../rpc/method.ts";
import type { Codec, Infer } from "../schema/codec.ts";
import { list, ptr } from "../schema/collections.ts";
import { bool, durationNs, int, str, uint } from "../schema/scalars.ts";
import { added, field, struct } from "../schema/struct.ts";
import { instantMs } from "../schema/time.ts";
import { AclToken } from "../structs/acl.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import { JoinRequest, JoinRole } from "./structs.ts";

export const invitationLimits = { count: 1_000, uses: 10_000, ttlHours: 8_760 } as const;

/** Snapshot record types. A user's restore drops both. */
export const invitationRecords = { invitation: 50, use: 49 } as const;

const Ephemeral = field(bool, added("proconsul", features.ephemeralMachines.level));

const terms = {
  ID: str,
  Role: JoinRole,
  Node: str,
  Uses: uint,
  Used: uint,
  ExpiresAt: instantMs,
  AccessorID: str,
  Ephemeral,
} as const;

export const Invitation = struct("Invitation", terms);

export const StoredInvitation = struct("StoredInvitation", { ...terms, Datacenter: str, SecretHash: str });
export type StoredInvitation = Infer<typeof StoredInvitation>;

/** The latest join under a node name. */
export const InvitationUse = struct("InvitationUse", {
  InvitationID: str,
  Node: str,
  KeyHash: str,
  Time: instantMs,
  AgentAccessorID: str,
  DNSAccessorID: str,
});
export type InvitationUse = Infer<typeof InvitationUse>;

/** Body of log command 50. `create` has `Invitation`, `delete` has `ID`, and `use` has the rest. */
export const InvitationCommand = struct("InvitationCommand", {
  Op: str as Codec<"create" | "delete" | "use">,
  Invitation: ptr(StoredInvitation),
  ID: str,
  Use: ptr(InvitationUse),
  Tokens: list(AclToken),
  Stamp: ChangeStamp,
  /** The `AgentAccessorID` of the name's earlier use, if its reservation has ended early. */
  Replaces: field(str, { omitEmptyWire: true }),
});
export type InvitationCommand = Infer<typeof InvitationCommand>;

export const IssuedInvitation = struct("IssuedInvitation", {
  ...terms,
  Invitation: str,
  Addresses: list(str),
});

export const writers = { requires: [{ permission: "acl:write" }, { permission: "operator:write" }] } as const;

export const invitationCreate = write("Invitation.Create", {
  writes: { none: "It creates an invitation with a new ID." },
  request: struct("InvitationRequest", {
    Datacenter: str,
    Server: bool,
    Node: str,
    Uses: int,
    TTL: durationNs,
    Ephemeral,
    Token: str,
  }),
  reply: IssuedInvitation,
  access: writers,
  tenancy: "cluster",
  feature: features.invitations,
});

export const invitationList = leaderRead("Invitation.List", {
  request: DCSpecificRequest,
  reply: struct("Invitations", { Invitations: list(Invitation) }),
  access: { requires: [{ permission: "acl:read" }, { permission: "operator:read" }] },
  tenancy: "cluster",
});

export const invitationRevoke = write("Invitation.Revoke", {
  writes: { none: "A revocation must never wait." },
  request: struct("InvitationRevokeRequest", { Datacenter: str, ID: str, Token: str }),
  reply: bool,
  access: writers,
  tenancy: "cluster",
  isDeletion: true,
});

const NodeTokens = struct("NodeTokens", { AgentToken: str, DNSToken: str });
export type NodeTokens = Infer<typeof NodeTokens>;

/** The leader's part of `Cluster.Join`. It makes every check, so a direct caller gains nothing. */
export const invitationRedeem = write("Invitation.Redeem", {
  writes: { none: "A joining agent sends it, and repeats it unchanged." },
  request: JoinRequest,
  reply: NodeTokens,
  access: { open: "An invitation authenticates the caller." },
  tenancy: "cluster",
  isIdempotent: true,
});
