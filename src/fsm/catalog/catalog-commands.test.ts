import { describe, expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { archiveTools } from "../../client/operator/archive-tools.ts";
import { StateStore } from "../../state/store/store.ts";
import { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { encodeMsgpack, type Codec } from "../../wire/schema/codec.ts";
import { DeregisterRequest, HealthCheck, RegisterRequest } from "../../wire/structs/catalog.ts";
import { IndexEntry, SystemMetadataEntry, SystemMetadataRequest } from "../../wire/structs/operator.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { autopilotConfigs } from "../../state/cluster/autopilot.ts";
import { catalogPart, registerCommand, deregisterCommand } from "./catalog-commands.ts";
import { tableChecksums } from "../checksums/table-checksums.ts";
import { commandType, type SnapshotPart, tablePart } from "../command.ts";
import { coordinatePart } from "./coordinate-commands.ts";
import { encodeCommand } from "../propose.ts";
import { Fsm } from "../fsm.ts";
import { systemMetadataPart, systemMetadataCommand } from "../system-commands.ts";
import { vectorsOf } from "../../../tools/recordings.ts";
import { nodes, services, checks } from "../../state/catalog/tables.ts";
import { getSystemMetadata, systemMetadata } from "../../state/cluster/system-metadata.ts";
import { stateMachine } from "../state-machine.ts";
import { Refusal } from "../../state/store/refusal.ts";
import { LastIndex } from "../../state/store/last-index.ts";
import { readFullArchive } from "../../wire/snapshot/testing/whole-archive.ts";

const parts: readonly SnapshotPart[] = [
  catalogPart,
  coordinatePart,
  tablePart(autopilotConfigs),
  systemMetadataPart,
];

interface Vector {
  readonly name: string;
  readonly hex?: string;
  readonly type?: number;
  readonly tgz_base64?: string;
}
describe("a snapshot written by Consul", () => {
  const lastIndex = 68;

  test("round-trips with its records in the same order", () => {
    const store = new StateStore();
    const restores = new Map(parts.flatMap((part) => part.restore).map((one) => [one.type, one]));
    const expected: string[] = [];
    for (const { type, hex } of vectorsOf<Vector>("fsm_snapshot.json")) {
      if (type === undefined || hex === undefined) continue;
      const reader = new MsgpackReader(Buffer.from(hex, "hex"), 1);
      if (type === commandType.index) {
        const { Key, Value } = IndexEntry.decode(reader);
        store.setIndex(new LastIndex(Key, "scope"), Value);
      }
      const restore = restores.get(type);
      if (restore === undefined) continue;
      const record = restore.codec.decode(reader);
      if ("put" in restore) restore.put(store, record, lastIndex);
      else completeWork(restore.putAll(store, [record]));
      // Go writes maps in arbitrary order; we sort by key.
      expected.push(
        Buffer.from([type, ...encodeMsgpack(restore.codec as Codec<never>, record)]).toString("hex"),
      );
    }
    const written = parts
      .flatMap((part) => [...part.records(store, lastIndex)])
      .map(({ kind: { type, codec }, value }) =>
        Buffer.from([type, ...encodeMsgpack(codec as Codec<never>, value as never)]).toString("hex"),
      );
    expect(expected.length).toBeGreaterThan(18);
    expect(written).toEqual(expected);
  });

  test("is read from its archive", async () => {
    const packed =
      vectorsOf<Vector>("fsm_snapshot.json").find(({ name }) => name === "archive")?.tgz_base64 ?? "";
    const { meta, state } = await readFullArchive(archiveTools, Buffer.from(packed, "base64"));
    expect(meta).toMatchObject({ Version: 1, ID: "2-68-1795347930120", Index: 68, Term: 2 });
    expect(state.length).toBe(meta.Size);
  });
});

function machine(): { readonly store: StateStore; readonly fsm: Fsm } {
  const store = new StateStore();
  return { store, fsm: stateMachine(store) };
}

describe("commands", () => {
  const body = RegisterRequest.make({
    Node: "a",
    Address: "x",
    Service: NodeService.make({ ID: "web", Service: "web" }),
    Checks: [HealthCheck.make({ Node: "a", CheckID: "c", ServiceID: "web" })],
  });

  test("register returns nothing or an error; deregister removes its target", () => {
    const { store, fsm } = machine();
    expect(fsm.apply(1, encodeCommand(registerCommand, body))).toBeUndefined();
    const ghost = { ...body, Checks: [HealthCheck.make({ Node: "a", CheckID: "c", ServiceID: "ghost" })] };
    expect(fsm.apply(2, encodeCommand(registerCommand, ghost))).toEqual(
      new Refusal('failed inserting check on node "a": Missing service registration'),
    );
    const steps: readonly [Partial<DeregisterRequest>, readonly number[]][] = [
      [{ CheckID: "c" }, [1, 1, 0]],
      [{ ServiceID: "web", CheckID: "c" }, [1, 0, 0]],
      [{}, [0, 0, 0]],
    ];
    for (const [target, sizes] of steps) {
      const request = DeregisterRequest.make({ Node: "a", ...target });
      fsm.apply(3, encodeCommand(deregisterCommand, request));
      expect([nodes, services, checks].map((table) => table.scan(store).size)).toEqual([...sizes]);
    }
  });

  test("system metadata is set and deleted", () => {
    const { store, fsm } = machine();
    const apply = (Op: string, Key: string): unknown => {
      const Entry = SystemMetadataEntry.make({ Key, Value: "v" });
      const request = SystemMetadataRequest.make({ Op, Entry });
      return fsm.apply(4, encodeCommand(systemMetadataCommand, request));
    };
    expect(apply("upsert", "k")).toBeUndefined();
    expect(getSystemMetadata(store, "k")).toBe("v");
    expect(apply("delete", "k")).toBeUndefined();
    expect(systemMetadata.scan(store).size).toBe(0);
    expect(apply("rename", "k")).toEqual(new Refusal("invalid system metadata operation type: rename"));
    expect(apply("upsert", "")).toEqual(new Refusal("missing key on system metadata"));
  });

  const long = "a".repeat(50_000);
  test.each<Partial<RegisterRequest>>([
    { Address: long },
    { NodeMeta: { a: long } },
    { TaggedAddresses: { a: long }, PeerName: "east" },
  ])("a snapshot has a large node only before and after its rows: %#", (fields) => {
    const { fsm } = machine();
    fsm.apply(1, encodeCommand(registerCommand, { ...body, ...fields }));
    const saved = Buffer.concat([...fsm.snapshot()]);
    expect(Math.floor(saved.length / long.length)).toBe(2);

    const other = machine();
    other.fsm.restore(saved);
    const restored = other.store.peer(fields.PeerName ?? "");
    expect([nodes, services, checks].map((table) => table.scan(restored).size)).toEqual([1, 1, 1]);
    expect(Buffer.concat([...other.fsm.snapshot()]).equals(saved)).toBe(true);
  });

  test("the checksums of a large node's rows stay as recorded", () => {
    const { fsm, store } = machine();
    fsm.apply(1, encodeCommand(registerCommand, { ...body, Address: long }));
    const sums = completeWork(tableChecksums(catalogPart.records(store, 1))).map(({ Sum }) => Sum);
    expect(sums).toEqual([4277488600, 2844010787, 958516235]);
  });

  test("a restored state produces the same snapshot", () => {
    const { fsm } = machine();
    fsm.apply(1, encodeCommand(registerCommand, body));
    const saved = Buffer.concat([...fsm.snapshot()]);
    const other = machine();
    other.fsm.restore(saved);
    expect(Buffer.concat([...other.fsm.snapshot()]).equals(saved)).toBe(true);
  });
});
