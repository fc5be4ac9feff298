import { expect, test } from "bun:test";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { probing, allowAll, type Authorizer } from "./authorizer.ts";
import { AclRecorder, recorderLimits } from "./recorder.ts";
import { mayOnly } from "./testing/kit.ts";

const authorizer: Authorizer = { ...mayOnly((permission) => permission === "key:read"), accessor: "a1" };

test("only the selected token is recorded, and each check only once", () => {
  const recorder = new AclRecorder(new ManualClock());
  expect(recorder.watched(authorizer)).toBe(authorizer);
  recorder.start("a1", 1000);
  const watched = recorder.watched(authorizer);
  expect(recorder.watched(authorizer)).toBe(watched);
  expect(recorder.watched(allowAll)).toBe(allowAll);
  expect([
    watched.may("key:read", "x"),
    watched.may("key:read", "x"),
    watched.mayAll("key:write", "y"),
  ]).toEqual([true, true, false]);
  expect(recorder.of("a1")).toEqual({
    isRunning: true,
    dropped: 0,
    permissions: [
      { permission: "key:read", name: "x", names: "one", isAllowed: true },
      { permission: "key:write", name: "y", names: "all", isAllowed: false },
    ],
  });
});

test("checks of an unlimited token are recorded too", () => {
  const recorder = new AclRecorder(new ManualClock());
  recorder.start("", 1000);
  expect(recorder.watched(allowAll).isUnlimited).toBe(false);
});

test("reading imported data records no extra permission for a token with service:write", () => {
  const recorder = new AclRecorder(new ManualClock());
  const permissions = (mayAll: boolean): unknown => {
    recorder.start("a-few-rights", 1_000);
    const authz = { ...mayOnly(() => mayAll), mayReadImported: () => true };
    recorder.watched(authz).mayReadImported("service");
    return recorder.of("a-few-rights")?.permissions;
  };
  expect(permissions(false)).toEqual([
    { permission: "service:write", name: "", names: "any", isAllowed: true },
  ]);
  expect(permissions(true)).toEqual([
    { permission: "service:read", name: "", names: "all", isAllowed: true },
  ]);
});

test("an expired recording keeps its notes until it is stopped", () => {
  const clock = new ManualClock();
  const recorder = new AclRecorder(clock);
  recorder.start("a1", 1000);
  const watched = recorder.watched(authorizer);
  watched.may("key:read", "x");
  clock.advance(1000);
  watched.may("key:read", "late");
  expect(recorder.watched(authorizer)).toBe(authorizer);
  expect(recorder.of("a1")).toMatchObject({ isRunning: false, permissions: [{ name: "x" }] });
  recorder.stop("a1");
  expect(recorder.of("a1")).toBeUndefined();
});

test("a new recording starts empty", () => {
  const recorder = new AclRecorder(new ManualClock());
  recorder.start("a1", 1000);
  recorder.watched(authorizer).may("key:read", "old");
  recorder.start("a1", 1000);
  recorder.watched(authorizer).may("key:read", "new");
  expect(recorder.of("a1")?.permissions.map(({ name }) => name)).toEqual(["new"]);
});

test("notes, names and recordings have limits", () => {
  const limits = { ...recorderLimits, recordingsMax: 1, permissionsMax: 2, namesLengthMax: 5 };
  const recorder = new AclRecorder(new ManualClock(), limits);
  recorder.start("a0", 1000);
  recorder.start("a1", 1000);
  expect(recorder.of("a0")).toBeUndefined();
  const watched = recorder.watched(authorizer);
  for (const name of ["x", "too long", "y", "z", "x"]) watched.may("key:read", name);
  expect(recorder.of("a1")).toMatchObject({ dropped: 2, permissions: [{ name: "x" }, { name: "y" }] });
});

test("a refused read of imported data records the read permission", () => {
  const recorder = new AclRecorder(new ManualClock());
  recorder.start("a1", 1_000);
  recorder.watched(authorizer).mayReadImported("node");
  expect(recorder.of("a1")?.permissions).toMatchObject([{ permission: "node:read", isAllowed: false }]);
});

test("a failed probe is marked, in any namespace", () => {
  const recorder = new AclRecorder(new ManualClock());
  recorder.start("a", 1000);
  const token: Authorizer = { ...mayOnly((_, name) => name === "mine"), accessor: "a", in: () => token };
  const probe = probing(recorder.watched(token));

  expect([probe.may("node:write", "other"), probe.in("team").may("key:read", "other")]).toEqual([
    false,
    false,
  ]);
  expect(probe.may("node:write", "mine")).toBe(true);
  expect(recorder.of("a")?.permissions).toMatchObject([
    { isProbe: true },
    { isProbe: true },
    { name: "mine", isAllowed: true },
  ]);
});
