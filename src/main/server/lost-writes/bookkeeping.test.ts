import { expect, test } from "bun:test";
import { deregisterCommand, registerCommand } from "../../../fsm/catalog/catalog-commands.ts";
import { commandType } from "../../../fsm/command.ts";
import { kvHistoryCommand } from "../../../fsm/kv/history-commands.ts";
import { encodeCommand } from "../../../fsm/propose.ts";
import { KeyHistoryCommand } from "../../../wire/kv/history.ts";
import { DeregisterRequest, HealthCheck, RegisterRequest } from "../../../wire/structs/catalog.ts";
import { NodeService } from "../../../wire/definitions/service.ts";
import { CaRequest } from "../../../wire/structs/connect-ca.ts";
import { isBookkeeping } from "./bookkeeping.ts";

const check = (CheckID: string) => HealthCheck.make({ Node: "n", CheckID });
const register = (fields: Partial<RegisterRequest>) =>
  encodeCommand(registerCommand, RegisterRequest.make({ Node: "n", ...fields }));
const deregister = (HasLeft: boolean) =>
  encodeCommand(deregisterCommand, { ...DeregisterRequest.make({ Node: "n" }), HasLeft });
const history = (Op: string) => encodeCommand(kvHistoryCommand, KeyHistoryCommand.make({ Op }));
const ca = (Op: string) => encodeCommand({ type: commandType.ca, codec: CaRequest }, CaRequest.make({ Op }));
const Check = { ...check("serfHealth"), Output: "Agent alive and reachable" };

test.each([
  ["a member's health", true, register({ Check })],
  ["a server's registration", true, register({ Check, Service: NodeService.make({ ID: "consul" }) })],
  ["a member that has left", true, deregister(true)],
  ["a trim of the history", true, history("trim")],
  ["coordinates", true, Uint8Array.of(commandType.coordinateBatch, 0x90)],
  ["an agent's node", true, register({ NodeMeta: { "consul-version": "1.16.4" } })],
  ["a certificate's serial number", true, ca("increment-provider-serial")],
  ["a new root certificate", false, ca("set-roots-config")],
  ["an external node", false, register({})],
  ["a caller's check with that ID", false, register({ Check: check("serfHealth") })],
  ["a check", false, register({ Check: check("disk") })],
  ["a further check", false, register({ Check, Checks: [check("disk")] })],
  ["a service", false, register({ Check, Service: NodeService.make({ ID: "web" }) })],
  ["a deregistration", false, deregister(false)],
  ["a purge", false, history("purge")],
  ["a key", false, Uint8Array.of(commandType.kvs, 0x80)],
  ["a malformed command", false, Uint8Array.of(commandType.register, 0xc1)],
])("%s is bookkeeping: %p", (_, expected, command) => {
  expect(isBookkeeping(command)).toBe(expected);
});
