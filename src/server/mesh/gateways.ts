/** Endpoints that map gateways to services and back. Source: Consul's internal_endpoint.go. */
import { type QualifiedName, joinName, qualify } from "../../domain/qualified-name.ts";
import { indexOfNames } from "../../state/mesh/qualified-reads.ts";
import { internalGatewayServiceDump, internalServiceGateways } from "../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServiceInfo } from "../../wire/structs/mesh.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { gatewaysOfService, servicesOfGateway } from "./gateway-services.ts";
import { AclFilter } from "../acl-filter.ts";
import { instancesNamed, mayReadAnyInstance } from "./instances.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed, permits } from "../../acl/declared-checks.ts";
import { nodeRead } from "../../wire/acl/row-checks.ts";

const serviceGateways = endpoint({
  method: internalServiceGateways,
  validate: (_server, { ServiceName }) => {
    if (ServiceName === "") throw new RpcError("Must provide gateway name");
  },
  handle: async (server, request, caller) => {
    const { ServiceName: service, ServiceKind: kind } = request;
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      gatewaysOfService(scope, { service: qualify(scope.namespace, service), kind }),
    );
    const aclFilter = new AclFilter(caller);
    return {
      Nodes: aclFilter.rows(value, mayReadAnyInstance),
      HealthFloor: null,
      ...aclFilter.markFiltered(meta),
    };
  },
});

const gatewayServiceDump = endpoint({
  method: internalGatewayServiceDump,
  validate: (_server, { ServiceName }) => {
    if (ServiceName === "") throw new RpcError("Must provide gateway name");
  },
  handle: async (server, request, caller) => {
    const { ServiceName: gateway } = request;
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) =>
      instancesBehind(scope, qualify(scope.namespace, gateway)),
    );
    const aclFilter = new AclFilter(caller);
    const visible = aclFilter.rows(
      value,
      (authorizer, { GatewayService, Node }) =>
        GatewayService !== null &&
        mayReadNamed(authorizer, joinName(GatewayService.Service)) &&
        (Node === null || permits(authorizer, nodeRead, Node.Node)),
    );
    return { Dump: visible, ...aclFilter.markFiltered(meta) };
  },
});

/** A service without instances has a row too. */
function instancesBehind(scope: Scope, gateway: QualifiedName): ReadResult<readonly ServiceInfo[]> {
  return scope.cached("behind gateway", gateway, (recording, gateway) => {
    const { index, value: rows } = servicesOfGateway(recording, gateway);
    const value = rows.flatMap((GatewayService): readonly ServiceInfo[] => {
      const found = instancesNamed(recording, joinName(GatewayService.Service));
      if (found.length === 0) return [{ Node: null, Service: null, Checks: null, GatewayService }];
      return found.map((instance) => ({ ...instance, GatewayService }));
    });
    return {
      index: Math.max(index, indexOfNames(scope, [gateway, ...rows.map(({ Service }) => joinName(Service))])),
      value,
    };
  });
}

export const gatewayEndpoints: readonly AnyEndpoint[] = [serviceGateways, gatewayServiceDump];
