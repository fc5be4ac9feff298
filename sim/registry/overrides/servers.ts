/** Real endpoints and state machines: a leader whose commits take time, and a lagging follower for stale reads. */
import { stateMachine } from "../../../src/fsm/state-machine.ts";
import { clientOf, type Send } from "../../../src/http/testing/in-process.ts";
import { completeWork } from "../../../src/lib/async/sliced-work.ts";
import { joinBytes } from "../../../src/lib/bytes/join-bytes.ts";
import type { Clock } from "../../../src/lib/clock.ts";
import { silentLog } from "../../../src/lib/log.ts";
import { untimedSlicer } from "../../../src/lib/scheduling/scheduler.ts";
import { overrideExpiry } from "../../../src/server/overrides/expiry.ts";
import { serverEndpoints } from "../../../src/server/server-endpoints.ts";
import { Server } from "../../../src/server/server.ts";
import { gated, InstantConsensus, testContext } from "../../../src/server/testing/kit.ts";
import { checks, nodes, servicesOfNode } from "../../../src/state/catalog/tables.ts";
import { StateStore } from "../../../src/state/store/store.ts";
import { overrideList } from "../../../src/wire/overrides/methods.ts";
import { OverrideListRequest } from "../../../src/wire/overrides/structs.ts";
import type { Values } from "../history.ts";
import { delay, type Plan } from "../plan.ts";

export class Servers {
  readonly leader: Server;
  readonly follower: Server;
  readonly send: Send;
  readonly #store = new StateStore();
  readonly #expiry: ReturnType<typeof overrideExpiry>;

  constructor(clock: Clock, plan: Plan) {
    this.leader = createServer(clock, this.#store);
    this.follower = createServer(clock, new StateStore());
    const { consensus } = this.leader.context;
    const commit = consensus.propose.bind(consensus);
    consensus.propose = async (command) => {
      await delay(clock, plan.diskMsMax);
      clock.after(plan.lagMs, () => void this.follower.context.consensus.propose(command));
      return commit(command);
    };
    this.send = clientOf(this.leader);
    this.#expiry = overrideExpiry(this.leader.context, silentLog);
    this.#expiry.start();
  }

  get lastIndex(): number {
    return this.leader.context.consensus.status().lastIndex;
  }

  /** Replaces the leader's state with its own snapshot. The follower keeps the state that it built from the log. */
  reloadSnapshot(): void {
    const machine = stateMachine(this.#store);
    completeWork(machine.prepare(joinBytes([...machine.snapshot()])))();
    this.#expiry.start();
  }
}

function createServer(clock: Clock, store: StateStore): Server {
  const context = testContext(store, new InstantConsensus(stateMachine(store)));
  // Without pauses, a write is answered in the event that commits it.
  return new Server(gated({ ...context, clock: { ...clock, slicer: untimedSlicer() } }), serverEndpoints());
}

/** Returns a server's catalog and overrides in the model's terms. */
export async function valuesAt(server: Server): Promise<Values> {
  const { store } = server.context;
  const values: Record<string, string> = {};
  for (const { Node } of nodes.all(store)) {
    for (const { ID, Service, Weights } of servicesOfNode(store, Node)) {
      values[`name of ${Node}/${ID}`] = Service;
      values[`weights of ${Node}/${ID}`] = `${Weights?.Passing},${Weights?.Warning}`;
    }
  }
  for (const { Node, ServiceID, Type, Status, Notes } of checks.all(store)) {
    const entity = `${Type} check of ${Node}/${ServiceID}`;
    values[entity] = entity in values ? "duplicated" : `${Status} ${Notes}`;
  }
  const { Overrides } = await server.call(overrideList, OverrideListRequest.make({ Datacenter: "dc1" }));
  for (const { Node, ServiceID, ServiceName, Drain, Weight } of Overrides ?? []) {
    if (Drain !== null) values[`drain of ${Node}/${ServiceID}/${ServiceName}`] = Drain.Reason;
    if (Weight !== null) values[`weight of ${Node}/${ServiceID}/${ServiceName}`] = String(Weight.Value);
  }
  return values;
}
