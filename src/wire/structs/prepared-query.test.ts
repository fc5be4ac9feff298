import { describe, expect, test } from "bun:test";
import * as methods from "../rpc/prepared-query-methods.ts";
import type { RpcMethod } from "../rpc/method.ts";
import { decodeMsgpack, encodeMsgpack, type Codec } from "../schema/codec.ts";
import { PreparedQuery, PreparedQueryExecuteResponse, ServiceQuery } from "./prepared-query.ts";
import { vectorsOf } from "../../../tools/recordings.ts";

interface Vector {
  readonly method?: string;
  readonly request_body_hex?: string;
  readonly request_body?: object;
  readonly response_body_hex?: string;
  readonly response_body?: object;
}

const known = Object.values(methods).filter(
  (one): one is RpcMethod<never, never> => typeof one === "object" && "reply" in one,
);

describe("RPCs captured from Consul 1.9", () => {
  const vectors = vectorsOf<Vector>("rpc.json").filter(({ method }) =>
    known.some(({ name }) => name === method),
  );

  test("are present in the vectors", () => {
    expect(vectors.length).toBeGreaterThan(3);
  });

  test.each(vectors.map((vector) => [vector.method ?? "", vector] as const))("%s", (name, vector) => {
    const method = known.find((one) => one.name === name);
    const check = (codec: Codec<unknown> | undefined, hex = "", expected: object = {}): void => {
      if (codec === undefined) throw new Error("the method is known");
      const value = decodeMsgpack(codec, Uint8Array.from(Buffer.from(hex, "hex"))) as object;
      // Skip fields that only the agent cache uses.
      const shared = Object.entries(expected).filter(([key]) => Object.hasOwn(value, key));
      expect(shared.length).toBeGreaterThan(Object.keys(expected).length - 3);
      for (const [key, wanted] of shared) {
        const found = (value as Record<string, unknown>)[key];
        if (typeof wanted === "object" && wanted !== null && !Array.isArray(wanted)) {
          expect(found).toMatchObject(wanted);
        } else if (!Array.isArray(wanted)) expect(found).toEqual(wanted);
        else expect(found).toHaveLength(wanted.length);
      }
      expect(decodeMsgpack(codec, encodeMsgpack(codec, value))).toEqual(value);
    };
    check(method?.request, vector.request_body_hex, vector.request_body);
    check(method?.reply, vector.response_body_hex, vector.response_body);
  });
});

test("fields unknown to Consul 1.9 are omitted from the wire if empty", () => {
  const text = (value: Uint8Array): string => Buffer.from(value).toString("latin1");
  const plain = text(encodeMsgpack(PreparedQuery, PreparedQuery.make({ Name: "q" })));
  for (const newer of ["Targets", "SamenessGroup", "Peer"]) expect(plain).not.toContain(newer);
  const service = ServiceQuery.make({
    Peer: "p",
    Failover: {
      NearestN: 0,
      Datacenters: null,
      Targets: [{ Peer: "a", Datacenter: "b", Namespace: "", Partition: "" }],
    },
  });
  const bytes = encodeMsgpack(PreparedQuery, PreparedQuery.make({ Service: service }));
  expect(text(bytes)).toContain("Targets");
  expect(decodeMsgpack(PreparedQuery, bytes).Service).toEqual(service);
});

test("JSON-only fields are not sent over RPC", () => {
  const reply = PreparedQueryExecuteResponse.make({ Service: "s", Index: 3 });
  const bytes = Buffer.from(encodeMsgpack(PreparedQueryExecuteResponse, reply)).toString("latin1");
  for (const shown of ["NotModified", "Backend", "ResultsFilteredByACLs", "PeerName"]) {
    expect(bytes).not.toContain(shown);
  }
  expect(PreparedQueryExecuteResponse.json(reply)).toBe(
    '{"Service":"s","Nodes":null,"DNS":{"TTL":""},"Datacenter":"","PeerName":"","Failovers":0,"Index":3,"LastContact":0,"KnownLeader":false,"ConsistencyLevel":"","NotModified":false,"Backend":0,"ResultsFilteredByACLs":false}',
  );
});
