/** The leader binds routes only after the writes that matter. A round without that economy must find nothing to do. */
import { expect, test } from "bun:test";
import { silentLog } from "../../src/lib/log.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { gatewayBinding } from "../../src/server/mesh/gateway-binding.ts";
import { World } from "../wake-ups/world.ts";

async function open(routeCount: number) {
  // Each look at the clock ends a slice, so writes arrive while a long round pauses.
  let nowMs = 0;
  const world = new World({
    monotonicMs: () => (nowMs += 5) as ReturnType<World["context"]["clock"]["monotonicMs"]>,
  });
  await world.start();
  const put = (entry: object): Promise<unknown> =>
    world.send({ method: "PUT", path: "/v1/config", body: JSON.stringify(entry) });
  await put({ Kind: "api-gateway", Name: "api", Listeners: [{ Name: "l", Port: 80, Protocol: "http" }] });
  const route = (Name: string, service: string): object => ({
    Kind: "http-route",
    Name,
    Parents: [{ Kind: "api-gateway", Name: "api" }],
    Rules: [{ Services: [{ Name: service }] }],
  });
  for (let at = 0; at < routeCount; at += 1) await put(route(`r${at}`, at === 0 ? "a" : `other${at}`));
  await world.settle();

  const expectSettled = async (): Promise<void> => {
    await world.settle();
    const { lastIndex } = world.context.consensus.status();
    const fresh = gatewayBinding(world.context, silentLog);
    fresh.start();
    await world.settle();
    fresh.stop();
    expect(world.context.consensus.status().lastIndex).toBe(lastIndex);
  };
  return { world, put, route, expectSettled };
}

test.each([2, 34])("the statuses of %d routes follow random writes", async (routeCount) => {
  const { world, put, route, expectSettled } = await open(routeCount);
  const rng = seededRng(routeCount);
  const pick = <T>(...items: readonly T[]): T => items[rng.below(items.length)] as T;
  const name = (): string => pick("a", "a", "b", "B");
  const remove = (path: string): Promise<unknown> =>
    world.send({ method: "DELETE", path: `/v1/config/${path}` });
  const write = (): Promise<unknown> =>
    pick(
      () => put({ Kind: "service-defaults", Name: name(), Protocol: pick("http", "tcp") }),
      () => put({ Kind: "service-defaults", Name: name(), Protocol: pick("http", "tcp") }),
      () =>
        put({
          Kind: "service-resolver",
          Name: name(),
          Redirect: { Service: name(), Peer: pick("", "east") },
        }),
      () => put(route("r1", name())),
      () => remove(`${pick("service-defaults", "service-resolver")}/${name()}`),
    )();
  for (let round = 0; round < 30; round += 1) {
    for (let left = 1 + rng.below(2); left > 0; left -= 1) await write();
    await expectSettled();
  }
});

test("a write to a chain that a paused round has read starts another round", async () => {
  const { world, put, expectSettled } = await open(34);
  // This changes no status, so the round writes nothing that would start the next.
  await put({ Kind: "service-resolver", Name: "a", ConnectTimeout: "1s" });
  await put({ Kind: "service-defaults", Name: "a", Protocol: "http" });
  await expectSettled();
  const { text } = await world.send({ method: "GET", path: "/v1/config/http-route/r0" });
  expect(text).toContain("successfully bound route");
});
