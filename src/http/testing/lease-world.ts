/** One in-process server with leases, its HTTP API and a manual clock. */
import { testAccess } from "../../acl/testing/kit.ts";
import type { Member } from "../../ports/members.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import type { RootContext } from "../../server/context.ts";
import type { LeaderRoutine } from "../../server/leader/leader-routine.ts";
import { leaseEndpoints } from "../../server/leases/endpoints.ts";
import { leaseExpiry } from "../../server/leases/expiry.ts";
import { LeaseStore } from "../../server/leases/lease-store.ts";
import { serverEndpoints } from "../../server/server-endpoints.ts";
import { Server } from "../../server/server.ts";
import { InstantConsensus, testContext, testPool, gated } from "../../server/testing/kit.ts";
import { StateStore } from "../../state/store/store.ts";
import type { HealthCheck } from "../../wire/structs/catalog.ts";
import { authorizerOf, clientOf, type Send } from "./in-process.ts";
import { stateMachine } from "../../fsm/state-machine.ts";
import { getCheck, nodes } from "../../state/catalog/tables.ts";

export class LeaseWorld {
  readonly store = new StateStore();
  readonly clock = new ManualClock();
  readonly members: Member[] = [testPool.localMember()];
  readonly context: RootContext;
  readonly rpc: Server;
  readonly leases: LeaseStore;
  readonly expiry: LeaderRoutine;
  readonly #send: Send;

  /** Without `hasLeases`, the server lacks their methods, as Consul's does. */
  constructor({ hasLeases } = { hasLeases: true }) {
    const { store, clock, members } = this;
    const pool = { ...testPool, members: () => members };
    let count = 0;
    const uuid = (): string => `22222222-0000-4000-8000-${String((count += 1)).padStart(12, "0")}`;
    const base = testContext(store, new InstantConsensus(stateMachine(store)));
    this.context = gated({ ...base, clock, pool, uuid, access: testAccess(authorizerOf) });
    const leases = new LeaseStore(this.context);
    const rpc = new Server(this.context, [
      ...serverEndpoints(),
      ...(hasLeases ? leaseEndpoints(leases) : []),
    ]);
    this.rpc = rpc;
    this.leases = leases;
    this.expiry = leaseExpiry(this.context, leases);
    this.expiry.start();
    this.#send = clientOf(rpc);
  }

  get lastIndex(): number {
    return this.context.consensus.status().lastIndex;
  }

  get nodeNames(): readonly string[] {
    return nodes.all(this.store).map(({ Node }) => Node);
  }

  check(node: string, id: string): HealthCheck | undefined {
    return getCheck(this.store, node, id);
  }

  async get(target: string): Promise<unknown> {
    return JSON.parse((await this.#send(`GET ${target}`)).text);
  }

  /** Sends a PUT to a path below `/v1/`, from 10.1.2.3. Returns the status, a blank and the body. */
  async put(target: string, body: unknown = "", token = ""): Promise<string> {
    const { status, text } = await this.#send(`PUT ${target}`, body, token);
    return `${status} ${text}`;
  }
}
