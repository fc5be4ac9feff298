import { expect, mock, test } from "bun:test";
import * as fc from "fast-check";
import { constants, deflateRawSync, gunzipSync } from "node:zlib";
import { completeWork } from "../lib/async/sliced-work.ts";
import { Retention } from "../lib/retention/retention.ts";
import type { WriteJson } from "../wire/schema/json-writer.ts";
import { ListPieces } from "./list-pieces.ts";
import { monotonicMs } from "../lib/clock.ts";
import { ManualClock } from "../lib/testing/manual-clock.ts";
import { wholeResponse } from "./list-response.ts";
import { cursorOf } from "./paging.ts";
import { Renderings, type Compressor } from "./rendering.ts";
import { valueResponse } from "./respond.ts";
import { type HttpResponse, type RoutedRequest, QueryParams } from "./types.ts";
import { Scheduler } from "../lib/scheduling/scheduler.ts";
import { list as listOf, map } from "../wire/schema/collections.ts";
import { str } from "../wire/schema/scalars.ts";

type Row = { readonly n: number; readonly tags?: readonly string[] | undefined };

/** A row and its comma take 10 characters. */
const rowsOf = (length: number, first = 100): Row[] => Array.from({ length }, (_, n) => ({ n: first + n }));
const deflate = (bytes: Uint8Array) => deflateRawSync(bytes, { finishFlush: constants.Z_SYNC_FLUSH });

/** Returns a function that checks a list's JSON, and counts the rows that were rendered for it. */
function renderer(
  listBytesMax: number,
  { isGzip = false, isPretty = false } = {},
): (rows: readonly Row[]) => Promise<number> {
  let count = 0;
  const write: WriteJson<Row> = (writer, row) => {
    count += 1;
    writer.raw(JSON.stringify(row));
  };
  const pieces = new ListPieces(new Retention(), {
    lengthMax: 80,
    lengthMin: 20,
    listBytesMax,
  });
  return async (rows) => {
    count = 0;
    const list = {
      key: "k",
      rows,
      write,
      isPretty,
      cursorOf: ({ n }: Row) => String(n),
      deflate: isGzip ? deflate : undefined,
    };
    const parts: Uint8Array[] = [];
    for (const part of pieces.render(list)) if (part !== undefined) parts.push(part);
    const body = Buffer.concat(parts);
    expect((isGzip ? gunzipSync(body) : body).toString()).toBe(
      isPretty ? `${JSON.stringify(rows, null, 4)}\n` : JSON.stringify(rows),
    );
    return count;
  };
}

test.each([false, true])("a change renders only the piece that it falls into; gzip: %s", async (isGzip) => {
  const render = renderer(1e6, { isGzip });
  const rows = rowsOf(80);
  expect(await render(rows)).toBe(80);
  expect(await render(structuredClone(rows))).toBe(0);
  const changed = rows.with(20, { n: 999 });
  expect(await render(changed)).toBe(8);
  expect(await render(changed.toSpliced(40, 1))).toBe(7);
});

test("a list beyond the memory limit reuses its beginning", async () => {
  const render = renderer(450);
  const rows = rowsOf(100);
  expect([await render(rows), await render(rows), await render(rows)]).toEqual([100, 60, 60]);
});

test("the JSON is right after any changes", async () => {
  const tags = fc.option(fc.array(fc.constantFrom("a", "é")), { nil: undefined });
  const added = fc.array(fc.record({ n: fc.integer({ min: 100, max: 140 }), tags }), { maxLength: 3 });
  const change = fc.record({ at: fc.nat(40), removed: fc.nat(3), added });
  const property = fc.property(
    fc.nat(40),
    fc.array(change),
    fc.record({ isGzip: fc.boolean(), isPretty: fc.boolean() }),
    async (length, changes, form) => {
      const render = renderer(1_000, form);
      let rows = rowsOf(length);
      for (const one of changes) {
        rows = rows.toSpliced(one.at, one.removed, ...one.added);
        if (rows.length > 0) await render(rows);
      }
    },
  );
  await fc.assert(property, { numRuns: 100 });
});

test.each([
  [false, false],
  [false, true],
  [true, false],
  [true, true],
])("a list is rendered within an object; gzip: %s, pretty: %s", async (isGzip, isPretty) => {
  const value = { Rows: rowsOf(40), Empty: [], Long: "x".repeat(300) };
  const parts = new ListPieces(new Retention(), {
    lengthMax: 80,
    lengthMin: 20,
    listBytesMax: 1e6,
  }).render<Row>({
    key: "k",
    rows: value.Rows,
    write: (writer, row) => writer.raw(JSON.stringify(row)),
    isPretty,
    cursorOf: ({ n }) => String(n),
    deflate: isGzip ? deflate : undefined,
    enclosure: { before: '{"Rows":', after: `,"Empty":[],"Long":"${value.Long}"}` },
  });
  const body = Buffer.concat([...parts].filter((part) => part !== undefined));
  expect((isGzip ? gunzipSync(body) : body).toString()).toBe(
    isPretty ? `${JSON.stringify(value, null, 4)}\n` : JSON.stringify(value),
  );
});

test.each([false, true])("a large row is compressed in parts, with pauses; pretty: %s", async (isPretty) => {
  const rows = [{ n: 1 }, { n: 2, tags: Array.from({ length: 500 }, (_, at) => `tag ${at}`) }, { n: 3 }];
  const sincePause = { bytes: 0, bytesMax: 0 };
  const parts = new ListPieces(new Retention(), {
    lengthMax: 80,
    lengthMin: 20,
    listBytesMax: 1e6,
  }).render<Row>({
    key: "k",
    rows,
    write: (writer, row) => writer.raw(JSON.stringify(row)),
    isPretty,
    cursorOf: ({ n }) => String(n),
    deflate: (bytes) => {
      sincePause.bytesMax = Math.max(sincePause.bytesMax, (sincePause.bytes += bytes.length));
      return deflate(bytes);
    },
  });
  const sent: Uint8Array[] = [];
  for (const part of parts) {
    if (part === undefined) sincePause.bytes = 0;
    else sent.push(part);
  }
  const body = gunzipSync(Buffer.concat(sent)).toString();
  expect(body).toBe(isPretty ? `${JSON.stringify(rows, null, 4)}\n` : JSON.stringify(rows));
  expect(sincePause.bytesMax).toBe(80);
});

const largeRows = [
  Object.fromEntries(Array.from({ length: 15_000 }, (_, at) => [`service ${100_000 + at}`, ["é"]])),
];

const responders: Record<string, (request: RoutedRequest) => HttpResponse | Promise<HttpResponse>> = {
  "a long text": (request) => valueResponse(request, [listOf(map(listOf(str))), largeRows]),
  "a list with one large row": (request) =>
    wholeResponse(request, request.context, {
      shared: largeRows,
      variant: "",
      headers: {},
      write: (writer, row) => writer.raw(JSON.stringify(row)),
      cursorOf: () => cursorOf(),
    }),
};

test.each(Object.entries(responders))("%s is indented over several turns", async (_, respond) => {
  const manual = new ManualClock();
  const counts = { readings: 0, turns: 0 };
  const renderings = new Renderings(new Retention());
  const slicer = new Scheduler({
    wallMs: () => manual.wallMs(),
    monotonicMs: () => monotonicMs((counts.readings += 5)),
    after: (_delayMs, run) => {
      counts.turns += 1;
      setImmediate(run);
      return { [Symbol.dispose]: () => undefined };
    },
  });
  const { body } = await respond({
    isPretty: true,
    job: slicer,
    search: "",
    header: () => undefined,
    query: QueryParams.none,
    context: { renderings, slicer },
  } as unknown as RoutedRequest);
  expect(counts.turns).toBeGreaterThan(3);
  expect(Buffer.from(body as Uint8Array).toString()).toBe(`${JSON.stringify(largeRows, null, 4)}\n`);
});

test.each([
  ["gzip", 0],
  ["identity", 1],
])("a large row of equal bytes, sent as %s, reserves memory %d times", async (encoding, count) => {
  const gzip = { isAccepted: (accepts?: string) => accepts === "gzip", deflate } as unknown as Compressor;
  const context = { renderings: new Renderings(new Retention(), { gzip }), slicer: new ManualClock().slicer };
  const reserve = mock();
  const job = { run: completeWork, reserve, checkpoint: () => undefined };
  const request = { job, search: "", header: () => encoding, query: QueryParams.none, context };
  const { status } = await wholeResponse(request as unknown as RoutedRequest, context, {
    shared: ["a".repeat(400_000)],
    variant: "",
    headers: {},
    isLarge: true,
    write: (writer, row) => writer.raw(JSON.stringify(row)),
    cursorOf: () => cursorOf(),
  });
  expect(status).toBe(200);
  expect(reserve).toHaveBeenCalledTimes(count);
});
