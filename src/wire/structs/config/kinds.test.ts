import { expect, test } from "bun:test";
import { decodeMsgpack, encodeMsgpack } from "../../schema/codec.ts";
import { Mesh } from "./defaults.ts";
import { configKinds, emptyEntry, hasStatus, routingKinds, rowOfKind, type ConfigKind } from "./entry.ts";
import { byKind, row } from "./kind-row.ts";
import { IndexedConfigEntries } from "./requests.ts";

const kindsWhere = (isWanted: (kind: ConfigKind) => boolean): string =>
  configKinds.filter(isWanted).join(" ");

test("the lists that all servers of a cluster must agree on are Consul's", () => {
  expect(routingKinds).toEqual(["service-router", "service-splitter", "service-resolver"]);
  expect(kindsWhere(hasStatus)).toBe("api-gateway http-route tcp-route");
  expect(kindsWhere((kind) => !rowOfKind(kind).isReplicated)).toBe("exported-services bound-api-gateway");
});

test("only kinds about one service can be written with service:write", () => {
  expect(kindsWhere((kind) => rowOfKind(kind).permissions.write === "service:write")).toBe(
    "service-defaults service-router service-splitter service-resolver",
  );
});

test("an incomplete row, or one under another kind's name, does not compile", () => {
  const rules = {
    normalize: (entry: Mesh) => entry,
    validate: () => [],
    chain: { role: "none" },
    isReplicated: true,
    holdsVirtualIp: false,
  } as const;
  // @ts-expect-error -- the rights are missing
  row(Mesh, rules);
  const mesh = row(Mesh, { ...rules, permissions: { read: "public", write: "mesh:write" } });
  // @ts-expect-error -- the struct's kind is "mesh"
  byKind({ other: mesh });
  expect(byKind({ mesh }).mesh.struct).toBe(Mesh);
});

test("a list of all kinds survives the RPC encoding", () => {
  // Servers refuse to store a sameness group.
  const Entries = configKinds
    .filter((kind) => kind !== "sameness-group")
    .map((kind) => emptyEntry(kind, "a"));
  const reply = { ...IndexedConfigEntries.zero, Kind: "", Entries };
  expect(decodeMsgpack(IndexedConfigEntries, encodeMsgpack(IndexedConfigEntries, reply))).toEqual(reply);
});
