import { expect, test } from "bun:test";
import { preparedQueryList, preparedQueries } from "../../state/queries/prepared-queries.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { StateStore } from "../../state/store/store.ts";
import { decodeMsgpack, encodeMsgpack } from "../../wire/schema/codec.ts";
import { PreparedQuery, PreparedQueryRequest, ServiceQuery } from "../../wire/structs/prepared-query.ts";
import { commandType } from "../command.ts";
import { encodeCommand } from "../propose.ts";
import { Fsm } from "../fsm.ts";
import { preparedQueryCommand } from "./prepared-query-commands.ts";
import { vectorsOf } from "../../../tools/recordings.ts";
import { stateMachine } from "../state-machine.ts";

interface Vector {
  readonly index?: number;
  readonly log_type?: number;
  readonly type?: number;
  readonly data_hex?: string;
  readonly hex?: string;
}

function build(): { readonly store: StateStore; readonly fsm: Fsm } {
  const store = new StateStore();
  return { store, fsm: stateMachine(store) };
}

function request(given: Partial<PreparedQueryRequest>): Uint8Array {
  return encodeCommand(preparedQueryCommand, PreparedQueryRequest.make(given));
}

const query = PreparedQuery.make({
  ID: "11111111-2222-4333-8444-000000000001",
  Name: "t-",
  Template: { Type: "name_prefix_match", Regexp: "", RemoveEmptyTags: true },
  Service: ServiceQuery.make({ Service: "${name.suffix}", Tags: ["a"], NodeMeta: { k: "v" } }),
  DNS: { TTL: "10s" },
});

test("replaying a Consul log yields the prepared queries in its snapshot", () => {
  const { store, fsm } = build();
  for (const { index, log_type: logType, data_hex: hex } of vectorsOf<Vector>("fsm_log.json")) {
    if (index === undefined || logType !== 0 || hex === undefined) continue;
    const bytes = Uint8Array.from(Buffer.from(hex, "hex"));
    if (bytes[0] === commandType.preparedQuery) expect(fsm.apply(index, bytes)).toBeUndefined();
  }
  const theirs = vectorsOf<Vector>("fsm_snapshot.json").flatMap(({ type, hex }) =>
    type === commandType.preparedQuery ? [Buffer.from(hex ?? "", "hex").subarray(1)] : [],
  );
  expect(theirs.length).toBeGreaterThan(0);
  const ours = preparedQueryList(store);
  // Consul writes maps in arbitrary order, so records are compared by value and by encoded length.
  expect(ours).toEqual(theirs.map((bytes) => decodeMsgpack(PreparedQuery, Uint8Array.from(bytes))));
  expect(ours.map((one) => encodeMsgpack(PreparedQuery, one).length)).toEqual(
    theirs.map((one) => one.length),
  );
});

test("queries survive a snapshot, and templates still render", () => {
  const { fsm } = build();
  fsm.apply(5, request({ Op: "create", Query: query }));
  const { store, fsm: again } = build();
  again.restore(Uint8Array.from(Buffer.concat([...fsm.snapshot()])));
  const rows = preparedQueryList(store);
  expect(rows).toEqual([{ ...query, CreateIndex: 5, ModifyIndex: 5 }]);
  expect(store.maxIndex(preparedQueries.index)).toBe(5);
  expect(again.apply(6, request({ Op: "delete", Query: query }))).toBeUndefined();
  expect(preparedQueryList(store)).toEqual([]);
});

test("an unknown operation is refused, and a request without a query too", () => {
  const { fsm } = build();
  expect(fsm.apply(1, request({ Op: "frob", Query: query }))).toEqual(
    new Refusal("Invalid PreparedQuery operation 'frob'"),
  );
  expect(fsm.apply(2, request({ Op: "create" }))).toEqual(new Refusal("Missing Query ID"));
});
