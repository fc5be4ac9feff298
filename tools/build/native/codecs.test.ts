import { expect, test } from "bun:test";
import type { findFactory } from "../../../src/wire/schema/compiled-factories.ts";
import { collectCodecs, renderFactories } from "./codecs.ts";

test("collects each kind of codec, also of structs outside the wire layer", async () => {
  const bodies = await collectCodecs();
  for (const field of ["LockIndex", "PrevLogEntry"]) {
    const kinds = bodies
      .filter((body) => body.includes(`"${field}"`))
      .map((body) => /function (\w+)/u.exec(body)?.[1]);
    expect(new Set(kinds)).toEqual(
      new Set(["create", "encodeStruct", "decodeStruct", "renderStruct", "convertStruct"]),
    );
  }
});

test("finds a function only by its exact text", async () => {
  const source = renderFactories(["return scope.a + 1", "return scope.a + 2"]);
  const url = URL.createObjectURL(new Blob([source], { type: "text/javascript" }));
  const find: typeof findFactory = (await import(url)).findFactory;

  const results = [1, 2, 3].map((addend) => find(`return scope.a + ${addend}`)?.({ a: 10 }));
  expect(results).toEqual([11, 12, undefined]);
});
