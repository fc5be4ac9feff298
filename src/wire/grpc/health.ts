/** Source: gRPC Health Checking Protocol. */
import { protoString, protoUint } from "../protobuf/fields.ts";
import { protoMessage } from "../protobuf/message.ts";

export const HealthRequest = protoMessage({ service: [1, protoString] });
export const HealthResponse = protoMessage({ status: [1, protoUint] });
