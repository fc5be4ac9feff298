/** Anti-entropy of an agent that knows no overrides, like Consul's: it reverts each difference from its own state. */
import { serviceMaintenancePrefix } from "../../../src/domain/well-known-names.ts";
import { NodeService } from "../../../src/wire/definitions/service.ts";
import type { Rpc } from "../../../src/wire/rpc/method.ts";
import {
  catalogDeregister,
  catalogNodeServiceList,
  catalogRegister,
  healthNodeChecks,
} from "../../../src/wire/rpc/methods.ts";
import { DeregisterRequest, HealthCheck, RegisterRequest } from "../../../src/wire/structs/catalog.ts";
import type { Instance, Registrations } from "./model.ts";

export const consulNode = "n2";
const address = { Datacenter: "dc1", Node: consulNode };

/** `sent` holds the registrations that have reached the leader. */
export async function fullSync(
  rpc: Rpc,
  registrations: Registrations,
  sent: WeakSet<Instance>,
): Promise<void> {
  const query = { ...catalogNodeServiceList.request.zero, ...address, AllowStale: true };
  const { NodeServices } = await rpc.call(catalogNodeServiceList, query);
  const services = NodeServices.Services ?? [];
  const checks = (await rpc.call(healthNodeChecks, query)).HealthChecks ?? [];
  const own = registrations.all().filter(({ node }) => node === consulNode);
  const ownChecks = own.filter((one) => registrations.isInMaintenance(one)).map(maintenanceCheckOf);
  const register = (rows: Partial<RegisterRequest>): Promise<unknown> =>
    rpc.call(catalogRegister, RegisterRequest.make({ ...address, Address: "127.0.0.2", ...rows }));
  const deregister = (row: Partial<DeregisterRequest>): Promise<unknown> =>
    rpc.call(catalogDeregister, DeregisterRequest.make({ ...address, ...row }));

  if (NodeServices.Node === null) await register({});
  for (const { ID } of services) if (!own.some(({ id }) => id === ID)) await deregister({ ServiceID: ID });
  for (const instance of own) {
    const Service = serviceOf(instance);
    const Checks = ownChecks.filter(
      ({ ServiceID, CheckID }) =>
        ServiceID === instance.id &&
        !checks.some((one) => one.CheckID === CheckID && one.ServiceID === ServiceID),
    );
    const isSame = services.some((one) => digestOf(one) === digestOf(Service));
    // A local change is sent whatever the catalog has.
    if (!isSame || Checks.length > 0 || !sent.has(instance))
      await register({ Service, Checks, SkipNodeUpdate: true });
    sent.add(instance);
  }
  for (const { CheckID } of checks)
    if (!ownChecks.some((one) => one.CheckID === CheckID)) await deregister({ CheckID });
}

function digestOf({ ID, Service, Weights, Proxy }: NodeService): string {
  return [
    ID,
    Service,
    Weights?.Passing,
    Weights?.Warning,
    Proxy.DestinationServiceID,
    Proxy.DestinationServiceName,
  ].join();
}

function serviceOf({ id, name, passing, warning, destination }: Instance): NodeService {
  return NodeService.make({
    ID: id,
    Service: name,
    Port: 80,
    Weights: { Passing: passing, Warning: warning },
    ...(destination !== undefined && {
      Kind: "connect-proxy",
      Proxy: {
        ...NodeService.zero.Proxy,
        DestinationServiceID: destination.id,
        DestinationServiceName: destination.name,
      },
    }),
  });
}

function maintenanceCheckOf({ node, id, name }: Instance): HealthCheck {
  return HealthCheck.make({
    Node: node,
    CheckID: serviceMaintenancePrefix + id,
    Name: "Service Maintenance Mode",
    Type: "maintenance",
    Status: "critical",
    Notes: "own",
    ServiceID: id,
    ServiceName: name,
  });
}
