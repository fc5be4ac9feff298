/** Generates the calls of owners and operators on a few instances, and records them in the model. */
import { serviceMaintenancePrefix } from "../../../src/domain/well-known-names.ts";
import type { Rng } from "../../../src/lib/rng.ts";
import type { DeregisterRequest, RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import { pick } from "../scenario.ts";
import type { HttpCall } from "../registry/workload.ts";
import { consulNode } from "./consul-agent.ts";
import type { Change, Registrations, Target } from "./model.ts";

export const ownNode = "agent-3";

/** The maintenance check of `a:drain` has the ID that the drain check of `a` prefers. */
const ids = ["a", "a", "a:drain", "proxy"];
const names = ["web", "web", "web", "db"];
/** Few values, so that an override often equals the owner's weight. */
const weights = [1, 2, 3];

function drawTarget(rng: Rng, node: string): Target {
  const id = pick(rng, ids);
  return { node, id, name: id === "proxy" ? "proxy" : pick(rng, names) };
}

/** Changes one of a node's registrations, and returns the agent call that does the same. */
export function drawOwnerCall(rng: Rng, node: string, registrations: Registrations): HttpCall {
  const { id, name } = drawTarget(rng, node);
  const kind = rng.below(5);
  if (kind === 0) {
    registrations.deregister(node, id);
    return { path: `service/deregister/${id}`, writes: {} };
  }
  if (kind === 1) {
    const isOn = rng.chance(1, 2);
    registrations.setMaintenance(node, id, isOn);
    return { path: `service/maintenance/${id}?enable=${isOn}&reason=own`, writes: {} };
  }
  const [passing, warning] = [pick(rng, weights), pick(rng, weights)];
  const destination = id === "proxy" ? { id: pick(rng, ids.slice(0, -1)), name: "web" } : undefined;
  registrations.register({ node, id, name, passing, warning, destination });
  const proxy = destination && {
    Kind: "connect-proxy",
    Proxy: { DestinationServiceID: destination.id, DestinationServiceName: destination.name },
  };
  const body = { ID: id, Name: name, Port: 80, Weights: { Passing: passing, Warning: warning }, ...proxy };
  return { path: "service/register", body, writes: {} };
}

/** Returns an operator's change with its request line. */
export function drawChange(rng: Rng, nowMs: number): Change & { readonly line: string } {
  const kind = pick(rng, ["drain", "weight"] as const);
  const node = pick(rng, [ownNode, consulNode]);
  const target = rng.chance(1, 5) ? { node, id: "", name: "" } : drawTarget(rng, node);
  const path =
    target.id === ""
      ? `/v1/override/node-${kind}/${node}?dc=dc1`
      : `/v1/override/${kind}?node=${node}&service-id=${target.id}&service=${target.name}`;
  if (rng.chance(2, 5))
    return { kind, target, value: undefined, endMs: Infinity, isForced: false, line: `DELETE ${path}` };
  const value = pick(rng, weights);
  const isForced = kind === "drain" && rng.chance(1, 2);
  const forMs = rng.chance(1, 4) ? 1_000 + rng.below(2_000) : Infinity;
  const terms = [
    `&${kind === "drain" ? "reason" : "weight"}=${value}`,
    isForced ? "&force" : "",
    forMs === Infinity ? "" : `&for=${forMs}ms`,
  ];
  return { kind, target, value, endMs: nowMs + forMs, isForced, line: `PUT ${path}${terms.join("")}` };
}

/** Records an agent's catalog update. */
export function recordUpdate(
  registrations: Registrations,
  update: RegisterRequest | DeregisterRequest,
): void {
  const node = update.Node;
  if ("CheckID" in update) {
    if (update.ServiceID !== "") registrations.deregister(node, update.ServiceID);
    else registrations.setMaintenance(node, update.CheckID.slice(serviceMaintenancePrefix.length), false);
    return;
  }
  if (update.Service !== null) {
    const { ID: id, Service: name, Weights, Kind, Proxy } = update.Service;
    const destination =
      Kind === "" ? undefined : { id: Proxy.DestinationServiceID, name: Proxy.DestinationServiceName };
    registrations.register({
      node,
      id,
      name,
      passing: Weights?.Passing ?? 1,
      warning: Weights?.Warning ?? 1,
      destination,
    });
  }
  for (const check of [update.Check, ...(update.Checks ?? [])])
    if (check !== null) registrations.setMaintenance(node, check.ServiceID, true);
}
