import { expect, test } from "bun:test";
import { HealthCheckDefinition } from "../../wire/definitions/check.ts";
import { HealthCheck, Node } from "../../wire/structs/catalog.ts";
import { Session } from "../../wire/sessions/structs.ts";
import { getCheck } from "../catalog/tables.ts";
import { ensureNode, sessionDestroy, ensureCheck } from "../testing/at-once.ts";
import { sessionCreate, sessionGet } from "./session.ts";
import { StateStore } from "../store/store.ts";

/** Returns a store with two nodes. `n1` has a critical check for each session name. */
function storeFollowing(names: readonly string[]): StateStore {
  const store = new StateStore({ start: () => undefined });
  for (const name of ["n1", "n2"]) ensureNode(store, 1, Node.make({ Node: name, Address: "127.0.0.1" }));
  for (const SessionName of names) {
    const Definition = HealthCheckDefinition.make({ SessionName });
    ensureCheck(
      store,
      2,
      HealthCheck.make({ Node: "n1", CheckID: SessionName, Type: "session", Definition }),
    );
  }
  return store;
}

test("a check passes from the first session of its name on its node until the last one ends", () => {
  const store = storeFollowing(["monitor"]);
  const check = (): HealthCheck | undefined => getCheck(store, "n1", "monitor");
  sessionCreate(store, 3, Session.make({ ID: "x", Node: "n2", Name: "monitor" }));
  sessionCreate(store, 4, Session.make({ ID: "y", Node: "n1", Name: "other" }));
  expect(check()?.Status).toBe("critical");
  sessionCreate(store, 5, Session.make({ ID: "a", Node: "n1", Name: "monitor", NodeChecks: ["monitor"] }));
  sessionCreate(store, 6, Session.make({ ID: "b", Node: "n1", Name: "monitor" }));
  sessionDestroy(store, 7, "a");
  expect(check()).toMatchObject({ Status: "passing", ModifyIndex: 5 });
  sessionDestroy(store, 8, "b");
  expect(check()).toMatchObject({
    Status: "critical",
    ModifyIndex: 8,
    Output: 'Session "monitor" has ended',
  });
});

test("sessions that depend on such a check end with it", () => {
  const store = storeFollowing(["first", "second"]);
  sessionCreate(store, 3, Session.make({ ID: "a", Node: "n1", Name: "first" }));
  sessionCreate(store, 4, Session.make({ ID: "b", Node: "n1", Name: "second", NodeChecks: ["first"] }));
  expect(getCheck(store, "n1", "second")?.Status).toBe("passing");
  sessionDestroy(store, 5, "a");
  expect([sessionGet(store, "b"), getCheck(store, "n1", "second")?.Status]).toEqual([undefined, "critical"]);
});
