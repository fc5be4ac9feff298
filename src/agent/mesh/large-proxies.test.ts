import { afterEach, expect, test } from "bun:test";
import { splitQualified } from "../../domain/qualified-name.ts";
import { rejection } from "../../lib/testing/rejection.ts";
import { Upstream } from "../../wire/definitions/proxy.ts";
import { resolveServiceConfig } from "../../wire/rpc/config-entry-methods.ts";
import { MeshWorld, sidecar } from "./testing/test-world.ts";

let world = new MeshWorld();
afterEach(() => {
  world.ending.abort();
  world = new MeshWorld();
});

function registerUpstreams(length: number, fields: (at: number) => Partial<Upstream>): void {
  const Upstreams = Array.from({ length }, (_, at) =>
    Upstream.make({ LocalBindPort: at + 1, ...fields(at) }),
  );
  world.register({ ...sidecar, Proxy: { ...sidecar.Proxy, Upstreams } });
}

test("a state with many upstreams is built in slices, and is complete", async () => {
  registerUpstreams(400, (at) => ({ DestinationName: `s${at}` }));
  const follow = world.cache.follow.bind(world.cache);
  let follows = 0;
  world.cache.follow = (...args) => {
    follows += 1;
    world.clock.spend(1);
    return follow(...args);
  };

  const coming = world.watch().next();
  expect(follows).toBeWithin(1, 200);
  await world.clock.pass(2_900);
  const { value: state } = await coming;
  expect(state?.kind === "connect-proxy" && [state.upstreams.length, state.missing]).toEqual([
    400,
    undefined,
  ]);
});

test("a proxy whose upstreams would repeat too much of its defaults is refused, not served without them", async () => {
  registerUpstreams(20, (at) => ({ DestinationName: "db", Datacenter: `d${at}` }));
  const Config = { a: "a".repeat(1024 * 1024) };
  world.servers.handle(resolveServiceConfig, () => ({
    UpstreamConfigs: [{ Upstream: { ServiceName: splitQualified("db"), Peer: "" }, Config }],
  }));
  world.hasDefaults = true;
  expect(await rejection(world.nextState(world.watch()))).toThrow(
    "the central settings of a proxy's upstreams",
  );
});
