/** Protobuf encoding of service instances. Source: Consul's private/pbservice messages (1.16). */
import { once } from "../../lib/once.ts";
import { NodeService } from "../definitions/service.ts";
import { protoBool, protoUint } from "../protobuf/fields.ts";
import { protoList, protoMessage, type ProtoFields, type ProtoType } from "../protobuf/message.ts";
import { structFields } from "../protobuf/struct-message.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../structs/catalog.ts";

const RaftIndex = protoMessage({ CreateIndex: [1, protoUint], ModifyIndex: [2, protoUint] });

/** A row's own indexes are a nested message, as Go embeds them. */
function row(fields: ProtoFields, indexesField: number): ProtoType<unknown, object> {
  const message = protoMessage<ProtoFields>({ ...fields, RaftIndex: [indexesField, RaftIndex] });
  return {
    ...message,
    write: (writer, fieldNumber, value) => message.write(writer, fieldNumber, { ...value, RaftIndex: value }),
  };
}

/** Built lazily, since few agents need it. */
const instance = once(() =>
  protoMessage({
    Node: [1, row(structFields(Node), 7)],
    // No `SidecarService` field: the catalog stores a sidecar as a separate service.
    Service: [2, row({ ...structFields(NodeService), LocallyRegisteredAsSidecar: [13, protoBool] }, 14)],
    Checks: [3, protoList(row(structFields(HealthCheck), 11))],
  }),
);

/** Field type of an instance with its indexes. */
export const protoInstance: ProtoType<unknown, CheckServiceNode> = {
  zero: null,
  write: (writer, fieldNumber, value) => instance().write(writer, fieldNumber, value),
  read: (field, budget) => instance().read(field, budget),
};
