import { expect, test } from "bun:test";
import { allowAll } from "../../acl/authorizer.ts";
import { AclRecorder } from "../../acl/recorder.ts";
import { mayOnly } from "../../acl/testing/kit.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { Member } from "../../ports/members.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { aclRecord } from "../../wire/rpc/acl-record-method.ts";
import { AclRecordRequest, type AclRecordResponse } from "../../wire/structs/acl-recording.ts";
import type { Caller, Endpoint, RootContext } from "../context.ts";
import { aclRecordEndpoints, type RecordDeps } from "./record.ts";
import { StateStore } from "../../state/store/store.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

type Handler = Endpoint<AclRecordRequest, AclRecordResponse>;

function member(name: string, status: Member["status"] = "alive"): Member {
  return {
    name,
    status,
    address: "10.0.0.1",
    port: 8301,
    tags: { role: "consul", dc: "dc1", port: "8300", vsn: "2", build: "1.16.4:" },
  } as unknown as Member;
}

const members = [member("s1"), member("s2"), member("old"), member("dead", "failed")];
const server = {
  settings: { nodeName: "s1", datacenter: "dc1" },
  pool: { members: () => members },
} as unknown as RootContext;

function endpointOf(deps: RecordDeps): Handler {
  const [only] = aclRecordEndpoints(deps);
  expect(only?.method.name).toBe(aclRecord.name);
  return only as unknown as Handler;
}

const caller: Caller = {
  authorizer: allowAll,
  signal: undefined,
  job: untimedSlicer(),
  scope: new StateStore(),
};
const order = (Order: string): AclRecordRequest =>
  AclRecordRequest.make({ AccessorID: "a1", Order, DurationMs: 1000 });

test("every alive server records, and those that cannot are reported", async () => {
  const clock = new ManualClock();
  const recorders = { s1: new AclRecorder(clock), s2: new AclRecorder(clock) };
  const second = endpointOf({ recorder: recorders.s2 });
  const { handle } = endpointOf({
    recorder: recorders.s1,
    call: async ({ name }, request) => {
      expect(request.IsRelayed).toBe(true);
      if (name !== "s2") throw new Error("rpc: can't find method ACL.Record");
      return second.handle({ ...server, settings: { ...server.settings, nodeName: "s2" } }, request, caller);
    },
  });
  await handle(server, order("start"), caller);
  const token = { ...mayOnly(() => true), accessor: "a1" };
  recorders.s1.watched(token).may("key:read", "\u00c3\u00a9");
  recorders.s2.watched(token).may("operator:read");
  const record = { Names: "one", Allowed: true, IsProbe: undefined };
  expect(await handle(server, order("read"), caller)).toEqual({
    Tapes: [
      { Node: "s1", Running: true, Dropped: 0, Notes: [{ ...record, Right: "key:read", Name: "é" }] },
      { Node: "s2", Running: true, Dropped: 0, Notes: [{ ...record, Right: "operator:read", Name: "" }] },
    ],
    Missing: ["old"],
  });
  await handle(server, order("stop"), caller);
  expect((await handle(server, order("read"), caller)).Tapes).toEqual([]);
});

test("reading a recording is not itself recorded", async () => {
  const recorder = new AclRecorder(new ManualClock());
  const { handle } = endpointOf({ recorder, call: () => Promise.resolve({ Tapes: [], Missing: [] }) });
  await handle(server, order("start"), caller);
  const local: Caller = { ...caller, authorizer: recorder.watched({ ...allowAll, accessor: "a1" }) };
  expect((await handle(server, order("read"), local)).Tapes?.[0]?.Notes).toEqual([]);
});

test("recording requires acl:write", async () => {
  const { handle } = endpointOf({ recorder: new AclRecorder(new ManualClock()) });
  const reader: Caller = { ...caller, authorizer: mayOnly((permission) => permission === "acl:read") };
  expect(await rejection(handle(server, order("read"), reader))).toThrow("lacks permission 'acl:write'");
});
