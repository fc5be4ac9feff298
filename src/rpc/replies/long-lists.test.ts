import { expect, test } from "bun:test";
import { Retention } from "../../lib/retention/retention.ts";
import type { MsgpackReader } from "../../wire/msgpack/reader.ts";
import { healthChecksInState } from "../../wire/rpc/methods.ts";
import { encodeMsgpack } from "../../wire/schema/codec.ts";
import { HealthCheck, IndexedHealthChecks } from "../../wire/structs/catalog.ts";
import { startTestRpcServer, testMethod } from "../testing/kit.ts";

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
