import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { healthServiceNodes } from "../../wire/rpc/methods.ts";
import { ServiceSpecificRequest } from "../../wire/structs/catalog.ts";
import { RulesWorld } from "../testing/rules.ts";

const read = (world: RulesWorld, request: Partial<ServiceSpecificRequest>) =>
  world.server.call(healthServiceNodes, ServiceSpecificRequest.make({ Datacenter: "dc1", ...request }));

test("a health read needs a service name", async () => {
  expect(await rejection(read(new RulesWorld(), {}))).toThrow("Must provide service name");
});

test.each([{ Connect: true }, { Ingress: true }])(
  "%j needs permission for the service itself",
  async (kind) => {
    const world = new RulesWorld();
    const request = { ...kind, Token: 'service "web" { policy = "read" }' };
    expect((await read(world, { ...request, ServiceName: "web" })).Nodes ?? []).toEqual([]);
    expect(await rejection(read(world, { ...request, ServiceName: "db" }))).toThrow("Permission denied");
  },
);
