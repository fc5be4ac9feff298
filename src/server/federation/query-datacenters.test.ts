import { expect, test } from "bun:test";
import type { Member } from "../../ports/members.ts";
import type { Coordinate } from "../../wire/structs/operator.ts";
import { PreparedQueryExecuteRemoteRequest } from "../../wire/structs/prepared-query.ts";
import { queryDatacenters } from "./query-datacenters.ts";
import { server } from "./testing/wan-server.ts";

/** One-dimensional server coordinates by datacenter; `undefined` is a server without one. */
const positions: Readonly<Record<string, readonly (number | undefined)[]>> = {
  dc1: [0],
  far: [5, 6, 7],
  // One server is near, but the median is not.
  middle: [0.1, 3, 4],
  near: [1],
  "z-unknown": [undefined],
  "a-unknown": [undefined],
};

const members = Object.entries(positions).flatMap(([dc, all]) => all.map((_, at) => server(`s${at}`, dc)));

function coordinateOf(member: string): Coordinate["Coord"] | undefined {
  const [name = "", dc = ""] = member.split(".");
  const x = positions[dc]?.[Number(name.slice(1))];
  return x === undefined ? undefined : { Vec: [x], Error: 1, Adjustment: 0, Height: 0 };
}

function others(pool: readonly Member[]) {
  const called: string[] = [];
  const made = queryDatacenters({
    wan: { pool: { members: () => pool }, coordinateOf },
    ownDatacenter: "dc1",
    ownMember: "s0.dc1",
    datacenters: {
      timeoutMs: () => 1_500,
      rpc: (datacenter) => ({
        call: async (method) => {
          called.push(`${method.name} in ${datacenter}`);
          return method.reply.zero;
        },
      }),
    },
  });
  return { made, called };
}

test("datacenters are sorted by median server distance, then by name", () => {
  const { made } = others([...members, server("s9", "gone", "left")]);
  expect(made.byDistance()).toEqual(["near", "middle", "far", "a-unknown", "z-unknown"]);
});

test("a query goes to the request's datacenter", async () => {
  const { made, called } = others(members);
  await made.execute(PreparedQueryExecuteRemoteRequest.make({ Datacenter: "near" }));
  expect(called).toEqual(["PreparedQuery.ExecuteRemote in near"]);
});
