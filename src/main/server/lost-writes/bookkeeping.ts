/** Recognizes the commands that the cluster writes without a caller's request, and writes again if it needs them. */
import {
  agentVersionKey,
  consulService,
  healthRecordingKeys,
  historyIdKey,
  skippedIndexesKey,
  termStartsKey,
  timeOriginKey,
} from "../../../domain/well-known-names.ts";
import { deregisterCommand } from "../../../fsm/catalog/catalog-commands.ts";
import { commandType, ignoreUnknownTypeFlag } from "../../../fsm/command.ts";
import { DecodeError, unlessThrown } from "../../../lib/errors.ts";
import { gatewayVirtualIpsKey, virtualIpsKey } from "../../../state/mesh/virtual-ips.ts";
import { KeyHistoryCommand } from "../../../wire/kv/history.ts";
import { MsgpackReader } from "../../../wire/msgpack/reader.ts";
import { RegisterRequest } from "../../../wire/structs/catalog.ts";
import { CaRequest } from "../../../wire/structs/connect-ca.ts";
import { SystemMetadataRequest } from "../../../wire/structs/operator.ts";
import { isGossipCheck } from "../../../server/leader/members.ts";
import { serverTokenKey } from "../../../server/acl/local-access.ts";

/** Users write other keys of the system metadata, such as the minimum healthy share of a service. */
const leaderKeys: ReadonlySet<string> = new Set([
  historyIdKey,
  termStartsKey,
  skippedIndexesKey,
  timeOriginKey,
  serverTokenKey,
  virtualIpsKey,
  gatewayVirtualIpsKey,
  ...Object.values(healthRecordingKeys),
]);

const leaderHistoryOps: ReadonlySet<string> = new Set(["trim", "shrink", "clock-step"]);

/** Returns false in doubt, as for a command that does not decode. */
export function isBookkeeping(command: Uint8Array): boolean {
  const type = (command[0] ?? 0) & ~ignoreUnknownTypeFlag;
  return unlessThrown(DecodeError, () => isLeaderCommand(type, new MsgpackReader(command, 1))) === true;
}

function isLeaderCommand(type: number, body: MsgpackReader): boolean {
  switch (type) {
    case commandType.tombstone:
    case commandType.coordinateBatch:
    case commandType.leaderAnnouncement:
    case commandType.stateCheckpoint:
    case commandType.caLeaf:
      return true;
    case commandType.ca:
      return CaRequest.decode(body).Op === "increment-provider-serial";
    case commandType.systemMetadata:
      return leaderKeys.has(SystemMetadataRequest.decode(body).Entry?.Key ?? "");
    case commandType.kvHistory:
      return leaderHistoryOps.has(KeyHistoryCommand.decode(body).Op);
    case commandType.register:
      return isMemberUpdate(RegisterRequest.decode(body));
    case commandType.deregister:
      return deregisterCommand.codec.decode(body).HasLeft === true;
    default:
      return false;
  }
}

/** Matches the leader's update of a member's health, and an agent's update of its node, which follows each start. */
function isMemberUpdate({ Check, Checks, Service, NodeMeta }: RegisterRequest): boolean {
  if ((Checks ?? []).length > 0 || (Service !== null && Service.ID !== consulService)) return false;
  return Check === null ? NodeMeta?.[agentVersionKey] !== undefined : isGossipCheck(Check);
}
