import { expect, test } from "bun:test";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Retention } from "../../lib/retention/retention.ts";
import { Renderings } from "../rendering.ts";
import { kvRoutes } from "./kv-routes.ts";
import type { HttpContext, HttpResponse, RoutedRequest } from "../types.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const entries: readonly DirEntry[] = Array.from({ length: 20_500 }, (_, at) =>
  DirEntry.make({ Key: `a/${"long-".repeat(12)}${at}` as never }),
);

test.each(["recurse", "keys"])("a long list is streamed in chunks and is complete: ?%s", async (kind) => {
  const reply = { Entries: entries, Keys: entries.map(({ Key: key }) => key), Index: 7 };
  const has = (name: string): boolean => name === kind;
  const request = {
    method: "GET",
    path: "/v1/kv/a/",
    rest: "a/",
    search: kind,
    query: { has, get: () => "" },
    header: () => undefined,
    agentToken: "",
    job: untimedSlicer().startJob(""),
  };
  const context = {
    slicer: untimedSlicer(),
    renderings: new Renderings(new Retention()),
    rpc: { call: async () => reply },
    datacenter: "dc1",
  };
  const response = (await kvRoutes[0]!.handle(
    request as unknown as RoutedRequest,
    context as unknown as HttpContext,
  )) as HttpResponse;
  const pieces: string[] = [];
  for await (const piece of response.body as AsyncIterable<string | Uint8Array>) {
    pieces.push(Buffer.from(piece).toString());
  }
  expect(pieces.length).toBeGreaterThan(5);
  const rows = JSON.parse(pieces.join("")) as (string | { Key: string })[];
  expect(rows.map((row) => (typeof row === "string" ? row : row.Key))).toEqual(reply.Keys as never);
});
