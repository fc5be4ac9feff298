import { expect, test } from "bun:test";
import { jsonCodec } from "./codecs.ts";

test("a Map or a Set is not encoded, and an empty object is", () => {
  const { encode } = jsonCodec();
  expect(() => encode({ list: [new Map([[1, 2]])] })).toThrow("has no JSON form");
  expect(() => encode(new Set())).toThrow("has no JSON form");
  expect(() => encode({ toJSON: () => ({ tags: new Set() }) })).toThrow("has no JSON form");
  expect(() => encode({ index: new Map(), toJSON: () => ({}) })).not.toThrow();
  expect(new TextDecoder().decode(encode({ empty: {}, none: null }))).toBe('{"empty":{},"none":null}');
});

test("a function is not encoded", () => {
  expect(() => jsonCodec().encode(() => {})).toThrow("a value of type function has no JSON form");
});

test("the error for invalid JSON does not quote it", () => {
  expect(() => jsonCodec().decode(new TextEncoder().encode("secret"))).toThrow(
    /^the value is not valid JSON$/u,
  );
});
