import { expect, test } from "bun:test";
import { metaOf, optionsOf } from "./query-metadata.ts";

test("rounds a follower's last contact and a remaining wait to nanoseconds", () => {
  expect(metaOf({ LastContact: 12_000_000.25 })).toEqual({ lastcontact: "12ms" });
  expect(optionsOf({ MaxQueryTime: 999_999_999.75 })).toEqual({ "max-query-time": "1s" });
});
