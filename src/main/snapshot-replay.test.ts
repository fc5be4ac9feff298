/** Tests the comparison of `operator upgrade check` and `migrate check` on random states near each size threshold. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { leavesOf } from "../client/snapshot/fields.ts";
import { recordsOf } from "../client/snapshot/items.ts";
import { checkReplay } from "../client/snapshot/replay.ts";
import { encodeState } from "../client/snapshot/testing/archives.ts";
import { MsgpackReader } from "../wire/msgpack/reader.ts";
import { any } from "../wire/schema/collections.ts";
import { snapshotTools } from "./snapshot-tools.ts";

type Fields = Readonly<Record<string, unknown>>;
type Records = Parameters<typeof encodeState>[0];

const indexes = { CreateIndex: 3n, ModifyIndex: 5n };
const times = <T>(count: number, item: (at: number) => T): T[] =>
  Array.from({ length: count }, (_, at) => item(at));
const near = (...sizes: readonly number[]): fc.Arbitrary<number> =>
  fc.oneof(...sizes.map((size) => fc.integer({ min: Math.floor(0.85 * size), max: Math.ceil(1.15 * size) })));
const pairs = (count: number, length: number): Fields =>
  Object.fromEntries(times(count, (at) => [`label-${at}`, "v".repeat(length)]));

/** A node is large from 4 KiB on, and the keys of a map count from 49 on. */
const nodeFields: fc.Arbitrary<Fields> = fc.oneof(
  fc.tuple(near(2, 48), near(1, 8, 48)).map(([count, length]) => ({ NodeMeta: pairs(count, length) })),
  near(3_900).map((length) => ({ Address: "a".repeat(length) })),
  near(1_900).map((length) => ({ TaggedAddresses: pairs(2, length), Locality: { Region: "r" } })),
);

const catalogs = fc.array(
  fc.record({
    fields: nodeFields,
    PeerName: fc.constantFrom("", "east"),
    services: fc.nat(3),
    tags: fc.nat(60),
  }),
  { minLength: 1, maxLength: 3 },
);
type Catalog = typeof catalogs extends fc.Arbitrary<infer Value> ? Value : never;

/** Lengths at which MessagePack's headers grow, and readers stop copying a record. */
const keys = fc
  .array(near(32, 256, 65_536, 131_072), { maxLength: 3 })
  .map((lengths): Records =>
    lengths.map((length, at) => [2, { Key: `k${at}`, Value: "v".repeat(length), ...indexes }]),
  );

/** Consul and 1.0.0-rc.3 always repeat a node. 1.0.0-rc.4 flags the rows of a large one. */
type Form = "repeated" | "flagged";

function registrations(catalog: Catalog, form: Form): readonly Fields[] {
  return catalog.flatMap(({ fields, PeerName, services, tags }, at) => {
    const Node = `n${at}`;
    const node = { Node, PeerName, Datacenter: "dc1", Address: "a", ...fields, ...indexes };
    const base = form === "repeated" ? node : { Node, PeerName, SkipNodeUpdate: true };
    const [Tags, common] = [times(tags, (tag) => `t${tag}`), { PeerName, ...indexes }];
    const ids = times(services, (id) => `s${id}`);
    const check = (ID: string): Fields => ({
      Node,
      CheckID: ID,
      ServiceID: ID,
      ServiceTags: Tags,
      ...common,
    });
    return [
      node,
      ...ids.map((ID) => ({
        ...base,
        Service: { ID, Service: "web", Tags, Weights: { Passing: 1n, Warning: 1n }, ...common },
      })),
      ...ids.map((ID) => ({ ...base, Check: check(ID) })),
    ];
  });
}

const stateOf = (records: readonly Fields[], more: Records = []): Uint8Array =>
  encodeState([...records.map((record) => [0, record] as Records[number]), ...more]);
const replay = (state: Uint8Array): Uint8Array => snapshotTools.load(state).save();
const savedRegistrations = (state: Uint8Array): readonly Fields[] =>
  recordsOf(state)
    .filter(({ type }) => type === 0)
    .map(({ value }) => any.decode(new MsgpackReader(value)) as Fields);
const isRow = ({ Service, Check }: Fields): boolean => Boolean(Service ?? Check);

test("nothing is lost of a snapshot of Consul, of an earlier release, or of this one", async () => {
  await fc.assert(
    fc.property(catalogs, keys, fc.constantFrom<Form>("repeated", "flagged"), (catalog, more, form) => {
      const state = stateOf(registrations(catalog, form), more);
      for (const one of [state, replay(state)]) {
        const { refusals, findings } = checkReplay(one, replay);
        expect([...refusals, ...findings]).toEqual([]);
      }
    }),
  );
});

test("a loss is reported once, for the item that suffers it", async () => {
  await fc.assert(
    fc.property(catalogs, (catalog) => {
      const all = registrations(catalog, "repeated").map((record) => ({
        ...record,
        NodeMeta: { ...(record["NodeMeta"] as Fields), lost: "v" },
        ...(record["Check"] !== undefined && { Addressed: true }),
      }));
      const { findings } = checkReplay(stateOf(all), () =>
        replay(stateOf(registrations(catalog, "repeated"))),
      );

      const dropped = findings.filter(({ outcome }) => outcome === "dropped");
      expect(dropped.map(({ kind, paths }) => `${kind} ${paths.join()}`).toSorted()).toEqual([
        ...catalog.flatMap(({ services }) => times(services, () => "check Addressed")),
        ...catalog.map(() => "node NodeMeta.lost"),
      ]);
    }),
    { numRuns: 30 },
  );
});

test("on the way back, a row has no field that an earlier release omits, and Consul sees each whole node last", async () => {
  const seen = new Set<boolean>();
  await fc.assert(
    fc.property(catalogs, (catalog) => {
      const saved = savedRegistrations(replay(stateOf(registrations(catalog, "repeated"))));
      for (const name of new Set(saved.map(({ Node }) => Node))) {
        const records = saved.filter(({ Node }) => Node === name);
        const nodePaths = (record: Fields = {}): readonly string[] =>
          [...leavesOf({ ...record, Service: null, Check: null }).keys()].filter(
            (path) => path !== "Node" && path !== "PeerName",
          );
        const whole = nodePaths(records[0]);
        expect(nodePaths(records.at(-1))).toEqual(whole);
        for (const paths of records.filter(isRow).map(nodePaths)) {
          seen.add(paths.length === 0);
          expect([[], whole]).toContainEqual([...paths]);
        }
      }
    }),
  );
  expect(seen.size).toBe(2);
});

test("a node's rows repeat it up to the size at which 1.0.0-rc.4 stops", () => {
  const repeats = (length: number): boolean => {
    const catalog: Catalog = [
      { fields: { Address: "a".repeat(length) }, PeerName: "", services: 1, tags: 0 },
    ];
    const saved = savedRegistrations(replay(stateOf(registrations(catalog, "repeated"))));
    return saved.find(isRow)?.["Address"] !== "";
  };
  expect([repeats(3_931), repeats(3_932)]).toEqual([true, false]);
});
