/** The health history and the minimum healthy share. Proconsul extensions. */
import * as codes from "../../domain/errors/codes.ts";
import { healthFloors, healthHistory, healthSetFloor } from "../rpc/health-methods.ts";
import { list } from "../schema/collections.ts";
import { bool } from "../schema/scalars.ts";
import { HealthFloor, HealthFloorSetting } from "../structs/health-floor.ts";
import { HealthTransition } from "../structs/health-history.ts";
import { healthHistoryDetails, minimumShareDetails } from "./details/health.ts";
import { keylessArea, integerParameter, text } from "./operation.ts";
import { datacenter, filter, reads } from "./parameters.ts";
import { parsedRpc, rpc } from "./rpc-operation.ts";

export const healthHistoryApi = keylessArea(
  "Health history and minimum healthy share",
  "Proconsul extensions; see [Health history](../build/health-checks.md#history).",
  {
    "/v1/health/history": {
      GET: parsedRpc(healthHistory, {
        summary: "Lists the last status changes of checks, newest first.",
        details: healthHistoryDetails,
        query: {
          ...reads,
          ...filter,
          service: text("Selects the checks of this service, and the node checks of its instances."),
          node: text("Selects the checks on this node."),
          "service-id": text("Selects the checks of this instance and of its node. Requires `node`."),
          check: text("Selects the checks with this ID."),
          limit: integerParameter("Maximum number of transitions. Default and maximum: 10,000."),
        },
        response: list(HealthTransition),
        example: "curl 'http://127.0.0.1:8500/v1/health/history?service=web&limit=10'",
        reply: "Transitions",
        reportsConsistency: true,
        headers: {
          "X-Proconsul-History": ({ IsRecording }) => (IsRecording ? "on" : "mixed-cluster"),
          "X-Proconsul-Total-Count": "Total",
        },
      }),
    },
    "/v1/health/floors": {
      GET: rpc(healthFloors, {
        summary:
          "Lists the services that have a minimum healthy share, with the failing instances that it keeps.",
        query: { ...reads, service: text("Selects one service.") },
        response: list(HealthFloor),
        request: { Service: "?service" },
        reply: "Floors",
        reportsConsistency: true,
      }),
    },
    "/v1/health/floor/{service}": {
      PUT: parsedRpc(healthSetFloor, {
        summary: "Sets the minimum healthy share of a service.",
        details: minimumShareDetails,
        query: datacenter,
        body: HealthFloorSetting,
        response: bool,
        errors: [codes.invalidFloor],
      }),
      DELETE: rpc(healthSetFloor, {
        summary: "Removes the minimum healthy share of a service.",
        query: datacenter,
        response: bool,
        request: { Service: "{service}" },
        missing: "Missing service name",
        errors: [codes.invalidFloor],
      }),
    },
  },
);
