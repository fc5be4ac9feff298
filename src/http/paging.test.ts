import { describe, expect, test } from "bun:test";
import { completeWork } from "../lib/async/sliced-work.ts";
import * as fc from "fast-check";
import { byteString, type ByteString } from "../lib/bytes/byte-string.ts";
import { cursorOf, inCursorOrder, pageOf, parsePaging } from "./paging.ts";
import { QueryParams, type RoutedRequest } from "./types.ts";

function requestWith(search: string): RoutedRequest {
  return { search, query: new QueryParams(search) } as unknown as RoutedRequest;
}

function pageFor<T>(request: RoutedRequest, rows: readonly T[], cursor: (row: T) => ByteString) {
  const paging = parsePaging(request);
  return paging && pageOf(paging, completeWork(inCursorOrder(rows, cursor)), cursor);
}

const keyBytes = fc.uint8Array({ minLength: 1, maxLength: 4 }).map((bytes) => byteString(bytes));

describe("pagination", () => {
  test("returns every row once, for any key bytes and input order", async () => {
    await fc.assert(
      fc.property(
        fc.uniqueArray(keyBytes, { maxLength: 12 }),
        fc.integer({ min: 1, max: 5 }),
        (keys, limit) => {
          const seen: ByteString[] = [];
          let search = `limit=${limit}`;
          for (let pages = 0; pages <= keys.length; pages += 1) {
            const page = pageFor(requestWith(search), keys, (key) => key);
            seen.push(...(page?.rows ?? []));
            expect(page?.headers["X-Proconsul-Total-Count"]).toBe(String(keys.length));
            const next = page?.headers["X-Proconsul-Next"];
            if (next === undefined) break;
            search = `limit=${limit}&after=${next}`;
          }
          expect(seen).toEqual(keys.toSorted((a, b) => (a < b ? -1 : 1)));
        },
      ),
    );
  });

  test("continues after the cursor even if its row was deleted", () => {
    const rows = ["a", "c", "d"].map((one) => cursorOf(one));
    expect(pageFor(requestWith("limit=1&after=b"), rows, (row) => row)?.rows).toEqual([cursorOf("c")]);
  });

  test("limit=0 returns only the total count", () => {
    const page = pageFor(requestWith("limit=0"), ["a", "b"], (row) => cursorOf(row));
    expect(page).toEqual({ rows: [], headers: { "X-Proconsul-Total-Count": "2" } });
  });

  test("applies only if requested", () => {
    expect(pageFor(requestWith("recurse"), ["a"], cursorOf)).toBeUndefined();
  });

  test.each(["after=a&limit=x", "after=a&limit=-1", "after=a&near=_agent"])("%s is refused", (search) => {
    expect(() => pageFor(requestWith(search), ["a"], cursorOf)).toThrow(/^(Invalid limit|Cannot specify)/);
  });
});
