import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { NodeService } from "../definitions/service.ts";
import { HealthCheck, Node, type CheckServiceNode } from "../structs/catalog.ts";
import { GatewayService } from "../structs/operator-state.ts";
import { summarizeServices, type KnownSummaries } from "./services.ts";
import { serviceStates } from "./testing/service-states.ts";

const instance = (Service: string): CheckServiceNode => ({
  Node: Node.make({ Node: "n" }),
  Service: NodeService.make({ Service }),
  Checks: [HealthCheck.make({ Status: "passing" })],
});
const [api, web] = [instance("api"), instance("web")];
const link = GatewayService.make({ Gateway: { Name: "web" }, Service: { Name: "db" } });

test.each<{ change: string; rows: CheckServiceNode[]; links?: GatewayService[] }>([
  { change: "check", rows: [{ ...web, Checks: [HealthCheck.make({ Status: "critical" })] }] },
  { change: "node", rows: [{ ...web, Node: Node.make({ Node: "m" }) }] },
  { change: "instance", rows: [web, instance("web")] },
  { change: "gateway link", rows: [web], links: [link] },
])("another $change renews only the summary of its service", ({ rows, links = [] }) => {
  const known: KnownSummaries = new WeakMap();
  const before = completeWork(summarizeServices([api, web], [], known));
  const after = completeWork(summarizeServices([{ ...api }, ...rows], links, known));
  expect(after).toEqual(serviceStates([api, ...rows], links));
  expect(after[0]).toBe(before[0]);
  expect(after[1]).not.toEqual(before[1]);
});
