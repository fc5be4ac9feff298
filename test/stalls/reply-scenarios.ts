/** Large RPC replies, from their encoding on a server to their decoding on the agent that has asked. */
import { assert } from "../../src/lib/assert.ts";
import { sameBytes } from "../../src/lib/bytes/same-bytes.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { Retention } from "../../src/lib/retention/retention.ts";
import { MemoryNet } from "../../src/lib/testing/memory-net.ts";
import { RpcPool, serverPoolOptions } from "../../src/rpc/rpc-pool.ts";
import { defaultRpcListenerOptions, RpcListener } from "../../src/rpc/rpc-server.ts";
import { noSnapshots, testMethod, testService } from "../../src/rpc/testing/kit.ts";
import { configEntryList, configEntryListAll } from "../../src/wire/rpc/config-entry-methods.ts";
import type { RpcMethod } from "../../src/wire/rpc/method.ts";
import { catalogServices, healthChecksInState, healthServiceNodes } from "../../src/wire/rpc/methods.ts";
import { encodeMsgpack } from "../../src/wire/schema/codec.ts";
import { CheckServiceNode, HealthCheck } from "../../src/wire/structs/catalog.ts";
import { ServiceDefaults } from "../../src/wire/structs/config/defaults.ts";
import type { Group, Scenario } from "./scenario.ts";
import type { World } from "./world.ts";

/** Makes the replies of both sizes larger than those that are encoded and decoded at once. */
const padding = "x".repeat(1_000);

const rows = <T>(length: number, make: (name: string) => T): T[] =>
  Array.from({ length }, (_, at) => make(`row-${length - at}`));
const checks = (count: number): HealthCheck[] =>
  rows(count, (CheckID) => HealthCheck.make({ CheckID, Output: padding }));
const instance = (checkCount: number): CheckServiceNode =>
  CheckServiceNode.make({ Checks: checks(checkCount) });
const entries = (count: number) =>
  rows(count, (Name) => ServiceDefaults.make({ Name, ExternalSNI: padding }));

async function callOverNetwork<Q, R>(
  { loop: { clock } }: World,
  method: RpcMethod<Q, R>,
  reply: R,
): Promise<R> {
  const network = new MemoryNet({ defer: (run) => void clock.after(0, run) });
  const service = testService([testMethod(method, () => Promise.resolve(reply))]);
  const deps = { service, snapshots: noSnapshots, clock, log: silentLog, metrics: noMetrics };
  const listener = new RpcListener({ ...deps, retention: new Retention() }, defaultRpcListenerOptions);
  const { address } = await listener.listen(network.host("10.0.0.1"), { host: "10.0.0.1", port: 8300 });
  const pool = new RpcPool({ net: network.host("10.0.0.2"), clock }, serverPoolOptions);
  return pool.call({ name: "leader", rpc: address }, { method, request: method.request.zero });
}

function reply<Q, R>(
  name: string,
  method: RpcMethod<Q, R>,
  fieldsOf: (size: number) => Partial<R>,
): Scenario {
  let sent = method.reply.zero;
  let received = method.reply.zero;
  return {
    name: `a reply with ${name}`,
    // The first call compiles the codecs.
    prepare: (world) =>
      callOverNetwork(world, method, (sent = { ...method.reply.zero, ...fieldsOf(world.size) })),
    run: async (world) => (received = await callOverNetwork(world, method, sent)),
    verify: () =>
      assert(
        sameBytes(encodeMsgpack(method.reply, received), encodeMsgpack(method.reply, sent)),
        "the reply arrives unchanged",
      ),
  };
}

export const replies: Group = {
  size: 600,
  scenarios: [
    reply("a long list", healthChecksInState, (size) => ({ HealthChecks: checks(size) })),
    reply("a long map", catalogServices, (size) => ({
      Services: Object.fromEntries(rows(size, (name) => [name, [padding]])),
    })),
    reply("a long list in a long one", healthServiceNodes, (size) => ({
      Nodes: [...rows(300, () => instance(0)), instance(size)],
    })),
    reply("many short lists in a short one", healthServiceNodes, (size) => ({
      Nodes: rows(size / 20, () => instance(20)),
    })),
    reply("config entries of one kind", configEntryList, (size) => ({
      Kind: "service-defaults",
      Entries: entries(size),
    })),
    reply("config entries of all kinds", configEntryListAll, (size) => ({ Entries: entries(size) })),
  ],
};

export function largeRowReplies(large: string): Scenario[] {
  const Checks = (size: number) => rows(size, (CheckID) => HealthCheck.make({ CheckID, Output: large }));
  const Entries = (size: number) => rows(size, (Name) => ServiceDefaults.make({ Name, ExternalSNI: large }));
  return [
    reply("large rows", healthChecksInState, (size) => ({ HealthChecks: Checks(size) })),
    reply("large rows in one", healthServiceNodes, (size) => ({
      Nodes: [CheckServiceNode.make({ Checks: Checks(size) })],
    })),
    reply("large config entries", configEntryListAll, (size) => ({ Entries: Entries(size) })),
  ];
}
