import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import { seededRng } from "../../lib/rng.ts";
import { ManualClock } from "../../lib/testing/manual-clock.ts";
import { DirEntry, IndexedDirEntries } from "../../wire/kv/structs.ts";
import { kvsGet, kvsList } from "../../wire/rpc/methods.ts";
import { ListServers } from "./list-servers.ts";

const serverOf = (name: string) => ({ name, rpc: { host: name, port: 8300 } });
const servers = ["s1", "s2", "s3"].map(serverOf);
const reply = IndexedDirEntries.make({
  KnownLeader: true,
  Entries: Array.from({ length: 16 }, () => DirEntry.zero),
});

/** Returns an agent whose only list is at s1. */
function agentOf(clock: ManualClock, seed = 1) {
  const lists = new ListServers({ clock, retention: new Retention(), random: seededRng(seed).below });
  const route = lists.begin(kvsList, kvsList.request.zero, "");
  route?.record(serverOf("s1"), reply);
  return { lists, route, server: () => route?.choose(() => servers)?.name };
}

test("agents with one list each spread over the servers, a few at a time", () => {
  const clock = new ManualClock();
  const agents = Array.from({ length: 300 }, (_, seed) => agentOf(clock, seed));
  const shareOf = (name: string) => agents.filter(({ server }) => server() === name).length;
  for (let minute = 0; minute < 35; minute += 1) {
    const before = shareOf("s1");
    clock.advance(60_000);
    expect(before - shareOf("s1")).toBeLessThan(25);
  }
  for (const { name } of servers) expect(shareOf(name)).toBeWithin(80, 120);
});

test("a late reply from another server changes no pin", () => {
  const { route, server } = agentOf(new ManualClock());
  for (const KnownLeader of [true, false]) route?.record(serverOf("s2"), { ...reply, KnownLeader });
  expect(server()).toBe("s1");
});

test("a method without a list has no route", () => {
  expect(agentOf(new ManualClock()).lists.begin(kvsGet, kvsGet.request.zero, "")).toBeUndefined();
});

test.each([
  [true, 4, undefined],
  [true, 5, "s1"],
  [false, 4, "s1"],
])("a list leaves a server that stays behind index 5: stale %p, index %p", (AllowStale, Index, name) => {
  const { lists, server } = agentOf(new ManualClock());
  using route = lists.begin(kvsList, { ...kvsList.request.zero, AllowStale, MinQueryIndex: 5 }, "");
  route?.record(serverOf("s1"), { ...reply, Index });
  expect(server()).toBe(name);
});

test("a read without a reply unpins its list only after two minutes without any from its server", () => {
  const clock = new ManualClock();
  const { lists, route, server } = agentOf(clock);
  const begin = () => lists.begin(kvsList, kvsList.request.zero, "");
  const abandon = () => {
    using read = begin();
    read?.choose(() => servers);
  };
  for (const name of ["s1", "s2"]) {
    clock.advance(119_000);
    abandon();
    expect(server()).toBe("s1");
    route?.record(serverOf(name), reply);
  }
  clock.advance(1_000);
  begin()?.[Symbol.dispose]();
  expect(server()).toBe("s1");
  abandon();
  expect(server()).toBeUndefined();
});
