import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { messageOf } from "../../lib/errors.ts";
import { recordLogUse } from "../../state/cluster/log-use.ts";
import { StateStore } from "../../state/store/store.ts";
import { operatorCheckRollback } from "../../wire/rpc/operator-methods.ts";
import { RollbackRequest } from "../../wire/structs/quorum.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { rollbackEndpoint } from "./endpoint.ts";
import { features } from "../../wire/gossip/features.ts";

test.each([
  { To: "v1.0.0-rc.5", afterMs: 0, isPossible: true, isRequested: false },
  { To: "1.0.0", afterMs: 0, isPossible: true, isRequested: false },
  { To: "v1.16.4", afterMs: 0, isPossible: false, isRequested: true },
  { To: "consul", afterMs: 599_000, isPossible: false, isRequested: true },
  { To: "consul", afterMs: 600_000, isPossible: false, isRequested: false },
])("a check for $To has asked for a compaction $afterMs ms later: $isRequested", async (expected) => {
  const store = new StateStore();
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  const server = new Server(context, [rollbackEndpoint]);
  await context.consensus.barrier();
  recordLogUse(store, 1, "queue");
  store.commit();
  const request = RollbackRequest.make({ Datacenter: "dc1", To: expected.To });
  expect((await server.call(operatorCheckRollback, request)).Possible).toBe(expected.isPossible);
  expect(context.rollbackRequests.take(features.queues.level, expected.afterMs)).toBe(expected.isRequested);
});

test.each(["0.6", "0.9", "1.0.0-rc.3"])("%s, which is not the last release, is refused", async (To) => {
  const store = new StateStore();
  const server = new Server(testContext(store, new InstantConsensus(stateMachine(store))), [
    rollbackEndpoint,
  ]);
  const verdict = server.call(operatorCheckRollback, RollbackRequest.make({ Datacenter: "dc1", To }));
  expect(await verdict.catch(messageOf)).toEndWith("use one of consul, 1.0.0-rc.5, 1.0.0-rc.6");
});
