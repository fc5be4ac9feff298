/** Reads and sets the minimum healthy share of services. A Proconsul extension. */
import { clusterLevel } from "../../wire/gossip/cluster-level.ts";
import * as codes from "../../domain/errors/codes.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { instancesOf, catalogIndexes } from "../../state/catalog/tables.ts";
import {
  floorOwner,
  floorOwnerKey,
  floorKey,
  floorPercent,
  servicesWithFloor,
  floorsIndex,
} from "../../state/catalog/health-floors.ts";
import { metadataPrefix } from "../../state/namespaces/table.ts";
import { featureLevels } from "../../wire/gossip/agent-tags.ts";
import * as methods from "../../wire/rpc/health-methods.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { AclFilter } from "../acl-filter.ts";
import { blockingRead } from "../blocking.ts";
import { endpoint, type AnyEndpoint } from "../context.ts";
import { applyFloor } from "../../wire/summaries/healthy.ts";
import { flooredService } from "../health-floor.ts";
import { mayReadInstance } from "./visible-rows.ts";
import { foldName } from "../../state/store/fold-name.ts";
import { enforce, permits } from "../../acl/declared-checks.ts";
import { serviceRead, serviceWrite } from "../../wire/acl/row-checks.ts";

const nameLengthMax = 512;

const list = endpoint({
  method: methods.healthFloors,
  handle: async (server, request, caller) => {
    const { value, meta } = await blockingRead({ server, caller }, request, (scope) => {
      const names = request.Service === "" ? servicesWithFloor(scope) : [request.Service];
      return {
        index: Math.max(floorsIndex(scope), scope.maxIndex(...catalogIndexes)),
        value: names.flatMap((name) => flooredService(scope, name) ?? []),
      };
    });
    const aclFilter = new AclFilter(caller);
    // Rules match the registered spelling of a name, and shares are stored in lower case.
    const readable = aclFilter.rows(value, (authorizer, { instances, rule }) =>
      permits(
        authorizer,
        serviceRead,
        instances[0]?.Service?.Service ?? floorOwner(caller.scope, rule.Service) ?? rule.Service,
      ),
    );
    const Floors = readable.map(({ instances, rule }) =>
      applyFloor(aclFilter.rows(instances, mayReadInstance), rule),
    );
    return { Floors, ...aclFilter.markFiltered(meta) };
  },
});

const set = endpoint({
  method: methods.healthSetFloor,
  handle: async (server, { Service, MinHealthyPercent }, { authorizer, scope }) => {
    const { consensus } = server;
    // The share covers every spelling of the name.
    const registered = Array.from(instancesOf(scope, Service), ({ row }) => row.Service);
    const storedOwner = floorOwner(scope, Service);
    for (const name of new Set([storedOwner ?? registered[0] ?? foldName(Service), ...registered]))
      enforce(authorizer, serviceWrite, name);
    if (Service === "" || Service.length > nameLengthMax)
      throw new RpcError(
        `${codes.invalidFloor.text}: the service name must have 1 to ${nameLengthMax} characters`,
      );
    if (MinHealthyPercent > 100)
      throw new RpcError(`${codes.invalidFloor.text}: MinHealthyPercent must be from 0 to 100`);
    if (MinHealthyPercent > 0)
      clusterLevel(server).require({ subject: "A minimum healthy share", level: featureLevels.operations });
    else if (floorPercent(scope, Service) === 0) return true;
    const upsert = (key: string, Value: string): Promise<unknown> => {
      const Entry = SystemMetadataEntry.make({ Key: metadataPrefix(scope) + key, Value });
      return propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
    };
    const owner = registered[0] ?? storedOwner ?? Service;
    if (MinHealthyPercent > 0 && owner !== storedOwner) await upsert(floorOwnerKey(Service), owner);
    await upsert(floorKey(Service), String(MinHealthyPercent));
    return true;
  },
});

export const healthFloorEndpoints: readonly AnyEndpoint[] = [list, set];
