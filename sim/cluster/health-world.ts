/** Connects the health workload to the servers of a simulated cluster. */
import { millisecondNs } from "../../src/lib/duration.ts";
import { healthHistory, healthSetFloor } from "../../src/wire/rpc/health-methods.ts";
import { catalogRegister, healthServiceNodes } from "../../src/wire/rpc/methods.ts";
import { NodeService } from "../../src/wire/definitions/service.ts";
import { HealthCheck, RegisterRequest, ServiceSpecificRequest } from "../../src/wire/structs/catalog.ts";
import { HealthHistoryRequest } from "../../src/wire/structs/health-history.ts";
import { usableInstances } from "../../src/wire/summaries/healthy.ts";
import {
  flappingService as Service,
  HealthClients,
  judgeHealth,
  minHealthyPercent,
  type HealthWorld,
} from "../histories/health-clients.ts";
import { Violation } from "../raft/violation.ts";
import { anyServer, type AclWorldDeps } from "./acl-world.ts";

const thinkMs = 300;
const waitNs = 2000 * millisecondNs;

export class HealthScenario {
  seenCount = 0;
  readonly #clients: HealthClients;
  #phase: "running" | "stopping" | "stopped" = "running";

  constructor(deps: AclWorldDeps, secret: string) {
    this.#clients = new HealthClients(simHealthWorld(deps, secret), deps.rng.fork("clients"), thinkMs);
  }

  /** Stops the clients, and says so while they are busy. Then judges their record, and may throw `Violation`. */
  finish(): string | undefined {
    if (this.#phase === "running") {
      this.#phase = "stopping";
      void this.#clients.stop().then(() => (this.#phase = "stopped"));
    }
    if (this.#phase !== "stopped") return "the health clients are busy";
    const { violations, seenCount } = judgeHealth(this.#clients.record);
    this.seenCount = seenCount;
    if (violations.length > 0) throw new Violation(violations.join("\n"));
    return undefined;
  }
}

function simHealthWorld(deps: AclWorldDeps, Token: string): HealthWorld {
  const { sleep, done } = anyServer(deps);
  const common = { Datacenter: "dc1", Token };
  const read = (): typeof common & { AllowStale: boolean } => ({
    ...common,
    AllowStale: deps.rng.chance(1, 2),
  });
  const instances = (MinQueryIndex: number): ServiceSpecificRequest =>
    ServiceSpecificRequest.make({ ...read(), ServiceName: Service, MinQueryIndex, MaxQueryTime: waitNs });
  return {
    sleep,
    setStatus: (Node, Status) => {
      const Check = HealthCheck.make({ CheckID: "c", ServiceID: Service, Status });
      const request = { ...common, Node, Address: "10.9.9.9", Service: NodeService.make({ Service }), Check };
      return done((rpc) => rpc.call(catalogRegister, RegisterRequest.make(request)).then(() => true));
    },
    setFloor: () =>
      done((rpc) => rpc.call(healthSetFloor, { ...common, Service, MinHealthyPercent: minHealthyPercent })),
    checks: (index) =>
      done(async (rpc) => {
        const { Index, Nodes } = await rpc.call(healthServiceNodes, instances(index));
        const checks = (Nodes ?? []).flatMap(({ Checks }) => Checks ?? []);
        return { index: Index, rows: checks.map((check) => ({ ...check, time: check.LastTransition })) };
      }),
    passing: () =>
      done(async (rpc) => {
        const reply = await rpc.call(healthServiceNodes, instances(0));
        return { index: reply.Index, rows: usableInstances(reply, true) };
      }),
    history: () =>
      done(async (rpc) => {
        const reply = await rpc.call(
          healthHistory,
          HealthHistoryRequest.make({ ...read(), Service, Limit: 1000 }),
        );
        return reply.IsRecording ? { index: reply.Index, rows: reply.Transitions ?? [] } : undefined;
      }),
  };
}
