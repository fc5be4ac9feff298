import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { RequestHeadParser } from "./request-head.ts";
import { HttpSyntaxError } from "./syntax-error.ts";

test("cached headers are reused only for an identical head", () => {
  const parser = new RequestHeadParser();
  const head = (value: string): string => `GET / HTTP/1.1\r\nHost: x\r\nA: ${value}`;
  const [one, same, other] = ["1", "1", "2"].map((value) => parser.parse(head(value)));
  expect(same?.fields).toBe(one?.fields as never);
  expect([one, other].map((one) => one?.fields.get("a"))).toEqual(["1", "2"]);
});

test("two alternating header blocks stay cached", () => {
  const parser = new RequestHeadParser();
  const fields = ["a", "b", "a", "b", "c", "a"].map(
    (host) => parser.parse(`GET / HTTP/1.1\r\nHost: ${host}`).fields,
  );
  expect(fields.map((one) => one.get("host")).join("")).toBe("ababca");
  expect(fields.map((one) => fields.indexOf(one))).toEqual([0, 1, 0, 1, 4, 5]);
});

test("the first of repeated fields wins, and values are trimmed", () => {
  const { fields } = new RequestHeadParser().parse(
    "GET / HTTP/1.1\r\nHost: x\r\nA: \tb c \r\na: d\r\nB:\u00a0",
  );
  expect([fields.get("a"), fields.get("b"), fields.get("c")]).toEqual(["b c", "\u00a0", undefined]);
});

test.each([
  { line: "GET /a?b=%20 HTTP/1.1", method: "GET", target: "/a?b=%20", minor: 1 },
  { line: "PUT / HTTP/1.1", method: "PUT", target: "/", minor: 1 },
  { line: "GET /a HTTP/1.0", method: "GET", target: "/a", minor: 0 },
  { line: "GETS /a HTTP/1.1", method: "GETS", target: "/a", minor: 1 },
  { line: "PUT /\u00e4 HTTP/1.1", method: "PUT", target: "/%E4", minor: 1 },
  { line: "GET http://x/a HTTP/1.1", method: "GET", target: "/a", minor: 1 },
])("parses $line", ({ line, method, target, minor }) => {
  expect(new RequestHeadParser().parse(`${line}\r\nHost: x`)).toMatchObject({ method, target, minor });
});

test.each(["GET /a b HTTP/1.1", "GET /a HTTP/1.11", "GET /a HTTP/1x1", "x\nGET /a HTTP/1.1"])(
  "rejects %j",
  (line) => {
    expect(() => new RequestHeadParser().parse(`${line}\r\nHost: x`)).toThrow(HttpSyntaxError);
  },
);

test("mutated heads are parsed or throw HttpSyntaxError", async () => {
  const good = "PUT /v1/kv/a%20b?dc=x HTTP/1.1\r\nHost: x\r\nContent-Length: 12\r\nConnection: close, te";
  const latin1 = fc.integer({ min: 0, max: 255 }).map((code) => String.fromCharCode(code));
  await fc.assert(
    fc.property(fc.array(fc.tuple(fc.nat(good.length), latin1), { maxLength: 4 }), (edits) => {
      let text = good;
      for (const [at, unit] of edits) text = text.slice(0, at) + unit + text.slice(at + 1);
      try {
        const head = new RequestHeadParser().parse(text);
        expect(head.target).toMatch(/^[!-~]+$/);
        expect(head.method).toMatch(/^[^\s\u0000-\u001f\u007f-\u00ff]+$/);
      } catch (error) {
        expect(error).toBeInstanceOf(HttpSyntaxError);
      }
    }),
    { numRuns: 500 },
  );
});
