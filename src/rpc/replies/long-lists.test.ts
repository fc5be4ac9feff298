import { expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import { Retention } from "../../lib/retention/retention.ts";
import type { MsgpackReader } from "../../wire/msgpack/reader.ts";
import type { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { healthChecksInState } from "../../wire/rpc/methods.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { HealthCheck, IndexedHealthChecks } from "../../wire/structs/catalog.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";
import { insertLists } from "./long-lists.ts";

test.each([3, 300])(
  "of %i shared rows, Proconsul gets the sparse form and Consul the full one",
  async (length) => {
    const HealthChecks = Array.from({ length }, (_, at) =>
      HealthCheck.make({ Node: `n${at}`, ServiceTags: at % 2 === 0 ? [] : null }),
    );
    const reply = IndexedHealthChecks.make({ HealthChecks });
    const { pool, server } = await startTestRpcServer({
      methods: [testMethod(healthChecksInState, async () => reply)],
      retention: new Retention(),
    });
    const sizes: number[] = [];
    const decode = (reader: MsgpackReader): IndexedHealthChecks => {
      const start = reader.position;
      const value = IndexedHealthChecks.decode(reader);
      sizes.push(reader.position - start);
      return value;
    };
    const { isRetainable: _, list: __, ...unretained } = healthChecksInState;
    const { request } = unretained;
    for (const method of [healthChecksInState, unretained]) {
      const measured = { ...method, reply: { ...IndexedHealthChecks, decode } };
      expect(await pool.call(server, { method: measured, request: request.zero })).toEqual(reply);
    }
    const fullSize = encodeMsgpack(IndexedHealthChecks, reply).length;
    expect(sizes[0]).toBeLessThan(fullSize / 2);
    expect(sizes[1]).toBe(fullSize);
  },
);

test("the encoding of a reply ends at its limit, and spoils no list that fits another reply", () => {
  const rowBytes = 100_000;
  const limit = { subject: "a reply", max: 10 * rowBytes, unit: "bytes" };
  const retention = new Retention();
  let encodedCount = 0;
  const codec = {
    encode(writer: MsgpackWriter): void {
      encodedCount += 1;
      writer.zeros(rowBytes);
    },
  };
  const rows = (length: number): readonly unknown[] => Array.from({ length });
  const sizeOf = (...all: (readonly unknown[])[]): number => {
    const lists = all.map((elements) => ({ at: 0, isSparse: false, elements, codec }));
    const work = insertLists(retention, { message: new Uint8Array(), lists }, { bytes: 0, limit });
    return completeWork(work).reduce((sum, { length }) => sum + length, 0);
  };
  const refusal = "Size limit exceeded: a reply may have at most 1000000 bytes";

  expect(() => sizeOf(rows(500))).toThrow(refusal);
  expect(encodedCount).toBe(11);

  const shared = rows(10);
  expect(() => sizeOf(rows(1), shared)).toThrow(refusal);
  expect(sizeOf(shared)).toBe(limit.max);
});
