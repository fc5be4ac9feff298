/** Endpoints that map gateways to services and back. Source: Consul's internal_endpoint.go. */
import { freezingMeshRead, isLargeMesh } from "./mesh-view.ts";
import { cachedWork } from "../../state/store/cached-work.ts";
import {
  asSliced,
  forEachSliced,
  stepsPerYield,
  type MaybeSliced,
  type SlicedWork,
} from "../../lib/async/sliced-work.ts";
import { type QualifiedName, joinName, qualify, namespacePart } from "../../domain/qualified-name.ts";
import { indexOfNames } from "../../state/mesh/qualified-reads.ts";
import { internalGatewayServiceDump, internalServiceGateways } from "../../wire/rpc/mesh-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import type { ServiceInfo } from "../../wire/structs/mesh.ts";
import { blockingRead, type ReadResult } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { gatewaysOfService, servicesOfGateway } from "./gateway-services.ts";
import { AclFilter } from "../acl-filter.ts";
import { collectInstancesNamed, mayReadAnyInstance } from "./instances.ts";
import type { Scope } from "../../state/store/scope.ts";
import { mayReadNamed, permits } from "../../acl/declared-checks.ts";
import { nodeRead } from "../../wire/acl/row-checks.ts";
import { withStableIndex } from "../steady-read.ts";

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
      Nodes: await caller.job.run(aclFilter.rows(value, { may: mayReadAnyInstance })),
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
    const read = withStableIndex((scope) => instancesBehind(scope, qualify(scope.namespace, gateway)), {
      statesOf: (rows) => rows,
      applies: isLargeMesh,
    });
    const { value, meta } = await blockingRead({ server, caller }, request, read);
    const aclFilter = new AclFilter(caller);
    const visible = await caller.job.run(
      aclFilter.rows(value, {
        may: (authorizer, { GatewayService, Node }) =>
          GatewayService !== null &&
          mayReadNamed(authorizer, joinName(GatewayService.Service)) &&
          (Node === null || permits(authorizer, nodeRead, Node.Node)),
      }),
    );
    return { Dump: visible, ...aclFilter.markFiltered(meta) };
  },
});

/** A service without instances has a row too. */
function instancesBehind(scope: Scope, gateway: QualifiedName): MaybeSliced<Dump> {
  return cachedWork<Dump>(scope, ["behind gateway", gateway], (recording) =>
    freezingMeshRead(recording, function* (view): SlicedWork<Dump> {
      const { index, value: rows } = yield* asSliced(servicesOfGateway(view(), gateway));
      const value: ServiceInfo[] = [];
      const byNamespace = new Map<string, QualifiedName>();
      for (const GatewayService of rows) {
        const name = joinName(GatewayService.Service);
        byNamespace.set(namespacePart(name), name);
        const found = yield* asSliced(collectInstancesNamed(view(), name));
        if (found.length === 0) value.push({ Node: null, Service: null, Checks: null, GatewayService });
        yield* forEachSliced(found, (instance) => value.push({ ...instance, GatewayService }));
        if (value.length >= stepsPerYield) yield;
      }
      const indexes = view() === recording ? scope : view();
      return { index: Math.max(index, indexOfNames(indexes, [gateway, ...byNamespace.values()])), value };
    }),
  );
}

type Dump = ReadResult<readonly ServiceInfo[]>;

export const gatewayEndpoints: readonly AnyEndpoint[] = [serviceGateways, gatewayServiceDump];
