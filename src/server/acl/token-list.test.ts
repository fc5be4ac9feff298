import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { messageOf } from "../../lib/errors.ts";
import { aclPolicies, aclTokens } from "../../state/acl/tables.ts";
import { replaceState } from "../../state/testing/replace-state.ts";
import { StateStore } from "../../state/store/store.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { Encoded } from "../../wire/schema/encoded.ts";
import type { StructCodec } from "../../wire/schema/struct.ts";
import { AclTokenListRequest } from "../../wire/structs/acl-requests.ts";
import { AclPolicy, AclToken } from "../../wire/structs/acl.ts";
import { stoppedClock } from "../testing/kit.ts";
import { aclTokenList } from "../../wire/rpc/acl-methods.ts";
import { AclWorld } from "./testing/kit.ts";
import { listedTokens } from "./token-list.ts";
import { updateToken } from "./token-writer.ts";
import { Scheduler } from "../../lib/scheduling/scheduler.ts";

const encoded = <T>(codec: StructCodec<T>, row: T): Encoded<T> =>
  new Encoded(codec, encodeMsgpack(codec, row));

test.each(["", "team"])(
  "a long list has the tokens and policy names of its first step, in the namespace %j",
  (name) => {
    const scope = new StateStore().in(name);
    const ID = "aaaaaaaa-0000-4000-8000-000000000001";
    const namePolicy = (Name: string): void =>
      aclPolicies.table.put(scope, 1, encoded(AclPolicy, AclPolicy.make({ ID, Name })));
    namePolicy("before");
    for (let at = 100; at < 400; at += 1) {
      const token = AclToken.make({ AccessorID: `a${at}`, SecretID: `s${at}`, Policies: [{ ID, Name: "" }] });
      aclTokens.table.put(scope, 1, encoded(AclToken, token));
    }
    const work = listedTokens({ clock: stoppedClock }, AclTokenListRequest.zero, scope);
    expect(work.next().done).toBe(false);
    namePolicy("after");
    aclTokens.table.delete(scope, 2, "a399");
    expect(completeWork(work).map(({ Policies }) => Policies?.[0]?.Name)).toEqual(Array(300).fill("before"));
  },
);

/** Returns a world in which a list pauses at each step, and a token with `acl:write` that can lose permissions. */
async function slowWorld() {
  const world = await AclWorld.open();
  await world.policy({ Name: "writer", Rules: 'acl = "write"' });
  await world.policy({ Name: "reader", Rules: 'acl = "read"' });
  const { AccessorID, SecretID } = await world.token({ Policies: [{ ID: "", Name: "writer" }] });
  for (let count = 0; count < 300; count += 1) await world.token({});
  const request = AclTokenListRequest.make({ Datacenter: "dc1", Token: SecretID });
  const { Index } = await world.server.call(aclTokenList, request);
  const { clock } = world;
  const now = clock.monotonicMs.bind(clock);
  clock.monotonicMs = () => (clock.spend(5), now());
  Object.assign(clock, { slicer: new Scheduler(clock) });
  return {
    world,
    Index,
    list: (MinQueryIndex: number) => world.server.call(aclTokenList, { ...request, MinQueryIndex }),
    narrow: (...names: string[]) =>
      // An RPC would wait for a time slice.
      updateToken(
        { server: world.context, scope: world.store },
        AclToken.make({ AccessorID, Policies: names.map((Name) => ({ ID: "", Name })) }),
      ),
  };
}

test("a long list shows secrets by the permissions of its first step", async () => {
  const { world, list, narrow } = await slowWorld();
  const listing = list(0);
  await narrow("reader");
  await world.clock.pass(1_000);
  const { Tokens } = await listing;
  expect(Tokens?.length).toBe(303);
  expect(Tokens?.filter((token) => token?.SecretID === "<hidden>").length).toBe(0);
});

test("a blocking list is refused if its token loses the permission between two slices", async () => {
  const { world, Index, list, narrow } = await slowWorld();
  const listing = list(Index).then(() => "listed", messageOf);
  await narrow();
  await world.token({ Description: "created afterwards" });
  await world.clock.pass(1_000);
  expect(await listing).toStartWith("Permission denied");
});

test("a list that a restore overtakes shows nothing of a state in which its token may not read", async () => {
  const { world, list, narrow } = await slowWorld();
  await narrow();
  const { AccessorID } = await world.token({ Description: "only in the snapshot" });
  const saved = StateStore.copyOf(world.store);
  aclTokens.table.delete(world.store, 10_000, AccessorID);
  world.store.commit();
  await narrow("writer");
  const listing = list(0);
  replaceState(world.store, (fresh) => {
    for (const row of aclPolicies.table.all(saved)) aclPolicies.table.put(fresh, 1, row);
    for (const row of aclTokens.table.all(saved)) aclTokens.table.put(fresh, 1, row);
  });
  await world.clock.pass(1_000);
  const { Tokens } = await listing;
  expect(Tokens?.length).toBe(303);
  expect(Tokens?.some((token) => token?.AccessorID === AccessorID)).toBe(false);
});
