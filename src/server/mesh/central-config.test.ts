import { expect, test } from "bun:test";
import { settled } from "../../lib/testing/manual-clock.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { ConnectProxyConfig } from "../../wire/definitions/proxy.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { configEntryApply } from "../../wire/rpc/config-entry-methods.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { entryFromJson } from "../../wire/structs/config/from-json.ts";
import { RulesWorld } from "../testing/rules.ts";

test("a merged read is refused once its proxies would repeat too much", async () => {
  const world = new RulesWorld();
  await settled();
  const Config = { free: "a".repeat(1024 * 1024 - 100) };
  const Entry = entryFromJson({ Kind: "proxy-defaults", Name: "global", Config });
  await world.server.call(configEntryApply, { Datacenter: "", Token: "", Op: "upsert", Entry });
  const add = (ID: string): Promise<void> => {
    const Proxy = ConnectProxyConfig.make({ DestinationServiceName: "db" });
    const Service = NodeService.make({ Kind: "connect-proxy", ID, Service: "p", Port: 1, Proxy });
    return world.register({ Node: "host", Address: "a", Service });
  };
  const read = (MergeCentralConfig: boolean) =>
    world.server.call(healthServiceNodes, {
      ...healthServiceNodes.request.zero,
      ServiceName: "p",
      MergeCentralConfig,
    });

  for (let at = 0; at < 64; at += 1) await add(`p${at}`);
  expect((await read(true)).Nodes).toHaveLength(64);
  await add("beyond");
  expect(await rejection(read(true))).toThrow("the central settings of all proxies in one merged read");
  expect((await read(false)).Nodes).toHaveLength(65);
});
