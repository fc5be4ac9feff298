import { expect, test } from "bun:test";
import { AclRecorder } from "../acl/recorder.ts";
import { utf8ByteString } from "../lib/bytes/byte-string.ts";
import { settled } from "../lib/testing/manual-clock.ts";
import { servicesIndex } from "../state/catalog/tables.ts";
import { WatchSet } from "../state/store/watch.ts";
import type { Dependency } from "../wire/rpc/dependency.ts";
import { catalogNodeServices, kvsGet } from "../wire/rpc/methods.ts";
import { KeyRequest } from "../wire/kv/structs.ts";
import { AclWorld, rootSecret } from "./acl/testing/kit.ts";
import type { RootContext } from "./context.ts";
import { serverEndpoints } from "./server-endpoints.ts";
import { Server } from "./server.ts";
import { must } from "../lib/assert.ts";

const management = { Policies: [{ ID: "", Name: "global-management" }] };

async function leader(leaseMs: number) {
  const world = await AclWorld.open();
  const { context, store, clock } = world;
  const recorder = new AclRecorder(clock);
  let lead: (isLeading: boolean, term: number) => void = () => undefined;
  const consensus: RootContext["consensus"] = {
    ...context.consensus,
    status: () => ({ ...context.consensus.status(), leaseMs }),
    onLeadership: (listener) => {
      (lead = listener)(true, 2);
      return { [Symbol.dispose]: () => undefined };
    },
  };
  const access = Object.assign(must(context.access, "ACLs are on"), { recorder });
  const server = new Server({ ...context, consensus, access }, serverEndpoints());
  await settled();
  const events: string[] = [];
  const guarantee = async (given: Partial<KeyRequest> = {}): Promise<number | undefined> => {
    const request = KeyRequest.make({
      Datacenter: "dc1",
      Key: utf8ByteString("a"),
      Token: rootSecret,
      ...given,
    });
    // A blocking read returns at once, and a refused one has no dependency.
    const retained = await server.retain(kvsGet, request, AbortSignal.abort()).catch(() => undefined);
    return retained?.dependency?.guarantee?.(() => events.push("revoked"))?.validForMs;
  };
  const write = (key: string): void => store.watches.fire(new Set(), new Set([key]));
  return { world, server, recorder, events, guarantee, write, stepDown: () => lead(false, 3) };
}

test("a guarantee lasts no longer than the leader lease or the token", async () => {
  expect(await (await leader(300)).guarantee()).toBe(300);
  expect(await (await leader(0)).guarantee()).toBeUndefined();
  const { world, guarantee } = await leader(Infinity);
  const { SecretID: Token } = await world.token({ ExpirationTTL: 120e9, ...management }, { isNew: true });
  world.clock.advance(119_900);
  expect(await guarantee({ Token })).toBe(100);
  world.clock.advance(100);
  expect(await guarantee({ Token })).toBeUndefined();
});

test.each<Partial<KeyRequest>>([
  { RequireConsistent: true },
  { MinQueryIndex: 1 },
  { Datacenter: "dc2" },
  { Token: "unknown" },
])("no guarantee for %j", async (request) => {
  expect(await (await leader(300)).guarantee(request)).toBeUndefined();
});

test("a write revokes its key's guarantee before other watchers see it", async () => {
  const { world, events, guarantee, write } = await leader(300);
  const watch = new WatchSet();
  watch.kvKey("a");
  world.store.watches.watch(watch, () => events.push("woken"));
  await guarantee();
  write("b");
  expect(events).toEqual([]);
  write("a");
  expect(events).toEqual(["revoked", "woken"]);
});

test("a commit that moves only the index of a reply revokes its guarantee", async () => {
  const { world, server, events } = await leader(300);
  const request = { ...catalogNodeServices.request.zero, Datacenter: "dc1", Node: "n", Token: rootSecret };
  const { dependency } = await server.retain(catalogNodeServices, request);
  dependency?.guarantee?.(() => events.push("revoked"));
  world.store.watches.fire(new Set(), new Set(), [servicesIndex.name]);
  expect(events).toEqual(["revoked"]);
});

test.each(["stepping down", "leaving", "recording"])(
  "%s revokes guarantees and gives no more",
  async (cause) => {
    const { world, server, recorder, events, guarantee, stepDown } = await leader(300);
    const { SecretID: Token, AccessorID } = await world.token(management, { isNew: true });
    await guarantee({ Token });
    if (cause === "stepping down") stepDown();
    else if (cause === "leaving") server.leave();
    else recorder.start(AccessorID, 1_000);
    expect([events, await guarantee({ Token })]).toEqual([["revoked"], undefined]);
  },
);

test.each([
  { key: "a", validForMs: undefined },
  { key: "b", validForMs: 300 },
])("a read of a that spans a write of $key is guaranteed for $validForMs ms", async ({ key, validForMs }) => {
  const { guarantee, write } = await leader(300);
  const reading = guarantee();
  write(key);
  expect(await reading).toBe(validForMs);
});

test("a retained reply does not hold the rules of an outdated token", async () => {
  const { world, server } = await leader(300);
  const { AccessorID, SecretID: Token } = await world.token(management);
  const request = KeyRequest.make({ Datacenter: "dc1", Key: utf8ByteString("a"), Token });
  const [dependencies, authorizers] = [[] as Dependency[], [] as WeakRef<object>[]];
  for (let at = 0; at < 50; at += 1) {
    dependencies.push((await server.retain(kvsGet, request)).dependency!);
    authorizers.push(new WeakRef(world.context.access!.authorizerNow(Token)!));
    expect(dependencies[at]?.confirm()).toBe(0);
    await world.token({ AccessorID, Description: `${at}`, ...management });
  }
  await Bun.sleep(0);
  Bun.gc(true);
  expect(authorizers.filter((one) => one.deref() !== undefined).length).toBeLessThan(25);
  expect(dependencies.filter((one) => one.confirm() !== undefined)).toEqual([]);
});
