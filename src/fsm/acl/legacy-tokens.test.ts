import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { joinBytes } from "../../lib/bytes/join-bytes.ts";
import { aclTokens } from "../../state/acl/tables.ts";
import { StateStore } from "../../state/store/store.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { any } from "../../wire/schema/collections.ts";
import { countLegacyTokens } from "./legacy-tokens.ts";
import { stateMachine } from "../state-machine.ts";

const record = (type: number, body: Parameters<typeof any.encode>[1]): Uint8Array =>
  joinBytes([Uint8Array.of(type), encodeMsgpack(any, body)]);
const Policies = [{ ID: "00000000-0000-0000-0000-000000000001" }];
const snapshot = joinBytes([
  encodeMsgpack(any, { LastIndex: 9n }),
  record(4, { ID: "s0", Type: "client" }),
  record(17, { SecretID: "s1", Type: "client", Rules: 'operator = "read"' }),
  record(17, { AccessorID: "a2", SecretID: "s2", Type: "management" }),
  record(17, { AccessorID: "a3", SecretID: "s3", Type: "management", Policies }),
  record(17, { AccessorID: "a4", SecretID: "s4", Policies }),
]);

test("a restore reports the tokens that have only legacy permissions", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  const counts: number[] = [];
  fsm.onRestore(() => counts.push(completeWork(countLegacyTokens(store))));
  fsm.restore(snapshot);
  expect(counts).toEqual([3]);
});

test("the legacy API revokes a token with policies, and cannot create one", () => {
  const store = new StateStore();
  const fsm = stateMachine(store);
  fsm.restore(snapshot);
  fsm.apply(10, record(4, { Op: "delete", ACL: { ID: "s4" } }));
  fsm.apply(11, record(4, { Op: "delete", ACL: { ID: "unknown" } }));
  fsm.apply(12, record(4, { Op: "set", ACL: { ID: "s4", Type: "management" } }));
  expect(aclTokens.all(store).map(({ SecretID }) => SecretID)).toEqual(["s2", "s3"]);
});
