/** Finds and revokes the tokens that `cluster init` and `cluster join` created in this datacenter. */
import { parseMachineLabels, type MachineLabel } from "../../domain/joining/machine-tokens.ts";
import { aclWrites, proposeAcl } from "../../fsm/acl/acl-writes.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";
import { aclTokens, collectDecoded } from "../../state/acl/tables.ts";
import type { Scope } from "../../state/store/scope.ts";
import type { AclToken } from "../../wire/structs/acl.ts";
import type { ScopedContext, ServerContext, ServerSettings } from "../context.ts";
import { unlessRefused } from "../refused.ts";
import { msOfExact } from "../../wire/schema/time.ts";
import { globalManagement } from "../../acl/rules/built-in.ts";
import { aclStamp, type Origin } from "../change-stamp.ts";

export interface MachineToken extends MachineLabel {
  readonly token: AclToken;
  readonly createdMs: number;
}

export function asMachineToken(
  { datacenter, primaryDatacenter }: ServerSettings,
  token: AclToken,
): MachineToken | undefined {
  const label = parseMachineLabels(token);
  // The global tokens in a secondary datacenter belong to the primary's machines.
  if (label === undefined || token.Local === (datacenter === primaryDatacenter)) return undefined;
  const hasGrant =
    label.purpose === "DNS"
      ? token.TemplatedPolicies?.some((one) => one?.TemplateName === "builtin/dns")
      : token.NodeIdentities?.some((one) => one?.NodeName === label.node && one.Datacenter === datacenter);
  return hasGrant === true ? { ...label, token, createdMs: msOfExact(token.CreateTime ?? 0n) } : undefined;
}

export function tokensOfMachine({ server, scope }: ScopedContext, node: string): readonly MachineToken[] {
  return aclTokens.table
    .list(scope, "byMachine", node)
    .flatMap((row) => asMachineToken(server.settings, row.decode()) ?? []);
}

export function listMachineTokens(scope: Scope, settings: ServerSettings): SlicedWork<MachineToken[]> {
  const rows = aclTokens.table.scanIndex(scope, "byMachine").walk("");
  return collectDecoded(rows, (token) => asMachineToken(settings, token));
}

/** Uses Consul's command, which servers of every release apply. Returns the accessor IDs. */
export async function revokeTokens(
  server: ServerContext,
  tokens: readonly MachineToken[],
  origin: Origin = {},
): Promise<string[]> {
  const TokenIDs = tokens.map(({ token }) => token.AccessorID);
  if (TokenIDs.length > 0) {
    unlessRefused(
      await proposeAcl(server.consensus, aclWrites.deleteTokens, {
        TokenIDs,
        Stamp: aclStamp(server, origin),
      }),
      "Failed to revoke tokens: ",
    );
  }
  return TokenIDs;
}

export function isPermanentManagement({ ExpirationTime, Policies }: AclToken): boolean {
  return ExpirationTime === null && (Policies ?? []).some(({ ID }) => ID === globalManagement.id);
}
