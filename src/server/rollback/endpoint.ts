import * as codes from "../../domain/errors/codes.ts";
import { propose } from "../../fsm/propose.ts";
import { systemMetadataCommand } from "../../fsm/system-commands.ts";
import { releaseOf } from "../../lib/text/release-name.ts";
import { RpcError } from "../../wire/rpc/method.ts";
import { operatorCheckRollback } from "../../wire/rpc/operator-methods.ts";
import { SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { endpoint } from "../context.ts";
import { rollbackObstacles, settingObstacles } from "./obstacles.ts";
import { rollbackPlan } from "./requests.ts";
import { ownFeatureLevel, releaseLevels } from "../../wire/gossip/features.ts";

const listedMax = 1_000;

export const rollbackEndpoint = endpoint({
  method: operatorCheckRollback,
  handle: async ({ consensus, pool, clock, rollbackRequests, survey }, { To }, { scope }) => {
    const level = releaseLevels.get(releaseOf(To || "consul"));
    if (level === undefined) {
      throw new RpcError(`${codes.unknownRelease.text}: use one of ${[...releaseLevels.keys()].join(", ")}`);
    }
    const servers = (await survey?.()) ?? [];
    if (level < ownFeatureLevel) {
      const Entry = SystemMetadataEntry.make(rollbackPlan(level, clock.wallMs()));
      await propose(consensus, systemMetadataCommand, SystemMetadataRequest.make({ Op: "upsert", Entry }));
    }
    // Also waits for the commands that were proposed before the plan was applied.
    await consensus.barrier();
    rollbackRequests.add(scope, level, clock.monotonicMs());
    const all = [
      ...settingObstacles(servers, level),
      ...rollbackObstacles({ consensus, pool, store: scope }, level),
    ];
    return { Possible: all.length === 0, Obstacles: all.slice(0, listedMax), Total: all.length };
  },
});
