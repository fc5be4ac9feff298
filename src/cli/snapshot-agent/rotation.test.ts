import { expect, test } from "bun:test";
import type { Origin } from "../../client/snapshot/origin.ts";
import { encodeState, packArchive } from "../../client/snapshot/testing/archives.ts";
import { backupName } from "../../ports/backup-store.ts";
import { Rotation } from "./rotation.ts";
import { MemoryStore } from "./testing/memory-store.ts";

/** The index of `packArchive`. */
const origin: Origin = { datacenter: "dc1", caId: "one", index: 9 };

function archiveOf(Datacenter: string, ClusterID: string): Promise<Uint8Array> {
  const Service = { ID: "consul", Service: "consul" };
  return packArchive(
    encodeState([
      [0, { Datacenter: "elsewhere", Node: "external" }],
      [0, { Datacenter, Node: "server", Service }],
      [15, { ClusterID }],
    ]),
  );
}

const archives: Readonly<Record<string, Uint8Array>> = {
  own: await archiveOf("dc1", "one"),
  meshless: await archiveOf("dc1", ""),
  dc2: await archiveOf("dc2", "one"),
  other: await archiveOf("dc1", "two"),
  damaged: Uint8Array.of(1, 2, 3),
};

const idAt = (at: number): string => `170000000000000000${at}`;

/** Stores the archives in order. The word "new" is the backup that starts the rotation, which retains 2. */
function setUp(line: string, index = origin.index) {
  const words = line.split(" ");
  const store = new MemoryStore();
  for (const [at, word] of words.entries()) {
    store.objects.set(backupName(idAt(at)), archives[word] ?? new Uint8Array(0));
  }
  const rotation = new Rotation({ label: "", store, staticName: "" }, 2);
  return {
    store,
    run: () => rotation.run({ id: idAt(words.indexOf("new")), origin: { ...origin, index } }),
    left: () => words.map((word, at) => (store.objects.has(backupName(idAt(at))) ? word : "-")).join(" "),
  };
}

test.each([
  ["own meshless damaged own new", "- - - own new", []],
  ["dc2 own own dc2 dc2 new", "dc2 - own dc2 dc2 new", ["datacenter dc2"]],
  ["own own dc2 dc2 new", "- own dc2 dc2 new", ["datacenter dc2"]],
  ["other other own own new", "other other - own new", ["another cluster"]],
  ["own own new own own", "- own new own own", ["ahead of this clock"]],
])("of %s, %s remain", async (line, remaining, reasons) => {
  const { run, left } = setUp(line);
  const { spared, failures } = await run();
  expect([left(), failures]).toEqual([remaining, []]);
  expect([...spared.keys()]).toEqual(reasons.map((reason) => expect.stringContaining(reason)));
});

test("a rebuilt cluster without a CA is recognized by its index, and each backup is downloaded once", async () => {
  const { store, run, left } = setUp("meshless meshless new", 8);
  await run();
  store.fault = "read";
  expect([(await run()).failures, left()]).toEqual([[], "meshless meshless new"]);
});

test("a backup that cannot be read stays", async () => {
  const { store, run, left } = setUp("dc2 own new");
  store.fault = "read";
  expect((await run()).failures).toEqual([`${backupName(idAt(0))} cannot be read: denied`]);
  expect(left()).toBe("dc2 own new");
});

test("a hold on one backup does not stop the rotation", async () => {
  const { store, run, left } = setUp("own own own new");
  store.held.add(backupName(idAt(0)));
  expect((await run()).failures).toEqual([`${backupName(idAt(0))}: legal hold`]);
  expect(left()).toBe("own - own new");
});

test("a backup with blob snapshots stays without a failure", async () => {
  const { store, run, left } = setUp("own own own new");
  store.snapshotted.add(backupName(idAt(0)));
  const { failures, spared } = await run();
  expect([failures, [...spared.keys()]]).toEqual([[], ["they have blob snapshots"]]);
  expect(left()).toBe("own - own new");
});

test("an archived backup stays and one that vanished is ignored, both without a failure", async () => {
  const { store, run, left } = setUp("own own own own new");
  store.unavailable.set(backupName(idAt(0)), "archived").set(backupName(idAt(1)), "absent");
  const { failures, spared } = await run();
  expect([failures, [...spared.keys()]]).toEqual([[], ["they are in an archive tier"]]);
  expect(left()).toBe("own own - own new");
});
