import { expect, test } from "bun:test";
import { toPeering } from "../../../client/peering/peerings.ts";
import { exportsTo, withExport, withoutExport } from "../../../client/mesh/exported-services.ts";
import { comparePeerings, lastContactOf, peeringStateOf, healthOfPeering } from "./peers.ts";

const peering = (Name: string, State: string) => toPeering({ Name, State });

test("failing peerings sort first, and unknown states are tolerated", () => {
  const links = [
    peering("a", "ACTIVE"),
    peering("b", "PENDING"),
    peering("d", "FAILING"),
    peering("c", "FAILING"),
    peering("e", "TERMINATED"),
    peering("f", "ESTABLISHING"),
  ];
  expect(links.toSorted(comparePeerings).map(({ Name }) => Name)).toEqual(["c", "d", "e", "f", "a", "b"]);
  expect(peeringStateOf(peering("g", "SLEEPING"))).toBe("UNDEFINED");
  expect(healthOfPeering(peering("g", "toString"))).toBe("unknown");
  const dialing = toPeering({ State: "PENDING", PeerServerAddresses: ["192.0.2.7:8503"] });
  expect(peeringStateOf(dialing)).toBe("REFUSED");
});

test("last contact is the latest heartbeat or received message", () => {
  const heard = (times: object): number | undefined => lastContactOf(toPeering({ StreamStatus: times }));
  expect(heard({})).toBeUndefined();
  expect(heard({ LastHeartbeat: "2026-01-01T00:00:00Z", LastReceive: "2026-01-01T00:00:07Z" })).toBe(
    Date.UTC(2026, 0, 1, 0, 0, 7),
  );
  expect(heard({ LastHeartbeat: "0001-01-01T00:00:00Z" })).toBeUndefined();
});

test("adding and removing exports preserves the rest of the config entry", () => {
  const first = withExport(undefined, "east", "db");
  expect(first).toEqual({
    Kind: "exported-services",
    Name: "default",
    Services: [{ Name: "db", Consumers: [{ Peer: "east" }] }],
  });
  const entry = {
    Kind: "exported-services",
    Name: "default",
    Meta: { owner: "net" },
    ModifyIndex: 7,
    Services: [
      { Name: "db", Consumers: [{ Peer: "west" }, { Partition: "p" }] },
      { Name: "*", Consumers: [{ Peer: "east" }] },
    ],
  };
  const more = withExport(withExport(entry, "east", "db"), "east", "db");
  expect(more).toEqual({
    ...entry,
    Services: [
      { Name: "db", Consumers: [{ Peer: "west" }, { Partition: "p" }, { Peer: "east" }] },
      { Name: "*", Consumers: [{ Peer: "east" }] },
    ],
  });
  expect(exportsTo(more, "east")).toEqual(["db", "*"]);
  expect(exportsTo(more, "north")).toEqual([]);
  expect(withoutExport(more, "east", "db")).toEqual(entry);
  expect(withoutExport(entry, "east", "*")).toEqual({ ...entry, Services: [entry.Services[0]] });
  expect(withoutExport(entry, "north", "db")).toEqual(entry);
  expect(withoutExport(first, "east", "db")).toBeUndefined();
  expect(exportsTo({}, "east")).toEqual([]);
});
