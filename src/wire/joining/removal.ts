/** The removal of a machine. A Proconsul extension. */
import { write } from "../rpc/method.ts";
import { list } from "../schema/collections.ts";
import { bool, str } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { writers } from "./invitations.ts";

export const MachineRemoval = struct("MachineRemoval", {
  Node: str,
  Server: bool,
  Changed: bool,
  Obstacle: str,
  RevokedTokens: list(str),
  RemainingTokens: list(str),
  Invitations: list(str),
});

/** Has no feature gate: it writes only Consul's commands, and must be able to remove an older server. */
export const machineRemove = write("Machine.Remove", {
  writes: { none: "A revocation must never wait." },
  request: struct("MachineRemoveRequest", { Datacenter: str, Node: str, Token: str }),
  reply: MachineRemoval,
  access: writers,
  tenancy: "cluster",
  isDeletion: true,
});
