import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { encodeRequest } from "./request-bytes.ts";

test("a request's target is the one that fetch would send", async () => {
  const piece = fc.constantFrom("/", "/", ".", "%2e", "%2E", "a", "?", "=", "'", " ", "#", "\\", "é", "\r\n");
  const targets = fc.array(piece, { maxLength: 6 }).map((pieces) => `/${pieces.join("")}`);
  const isAsFetch = (target: string): void => {
    const request = { method: "GET", target, headers: {}, body: undefined, signal: undefined };
    const head = new TextDecoder().decode(
      encodeRequest(request, undefined, { host: "a", acceptsGzip: false }),
    );
    const { pathname, search } = new URL(`http://a${target}`);
    expect(head).toStartWith(`GET ${pathname}${search} HTTP/1.1\r\nHost: a\r\n`);
  };
  await fc.assert(fc.property(targets, isAsFetch), { numRuns: 2_000 });
});
