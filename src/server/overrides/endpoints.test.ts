import { expect, test } from "bun:test";
import { stateMachine } from "../../fsm/state-machine.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { LeadershipLostError, NoLeaderError } from "../../ports/consensus.ts";
import { StateStore } from "../../state/store/store.ts";
import { overrideApply, overrideApplyNode } from "../../wire/overrides/methods.ts";
import { OverrideRequest } from "../../wire/overrides/structs.ts";
import { Server } from "../server.ts";
import { InstantConsensus, testContext } from "../testing/kit.ts";
import { overrideEndpoints } from "./endpoints.ts";

/** Learns of its successor only when it asks the quorum. */
class PartitionedConsensus extends InstantConsensus {
  isDeposed = false;
  override verifyLeader(): Promise<void> {
    return this.isDeposed ? Promise.reject(new LeadershipLostError()) : super.verifyLeader();
  }
}

test.each([
  ["an instance", overrideApply, "web"],
  ["a node", overrideApplyNode, ""],
] as const)(
  "a deposed leader does not answer that %s has no drain to end",
  async (_, method, ServiceName) => {
    const store = new StateStore();
    const consensus = new PartitionedConsensus(stateMachine(store));
    const server = new Server(testContext(store, consensus), overrideEndpoints);
    const request = OverrideRequest.make({ Op: "undrain", Node: "n", ServiceName });
    expect(await server.call(method, request)).toEqual({ Overrides: [] });
    consensus.isDeposed = true;
    const reply = server.call(method, request);
    // Ends the wait for the next leader.
    server.leave();
    expect(await rejection(reply)).toThrow(NoLeaderError);
  },
);
