import { expect, test } from "bun:test";
import { constants } from "node:os";
import { runFullSync } from "./sync.ts";

const { errno } = constants;

test.each(["EIO", "ENOSPC", "ENXIO"] as const)("a full sync that fails with %s throws", (code) => {
  expect(() => runFullSync(() => errno[code])).toThrow(expect.objectContaining({ code }));
});

test.each(["ENOTSUP", "ENOTTY", "EINVAL"] as const)(
  "a file system may decline a full sync with %s",
  (code) => {
    expect(() => runFullSync(() => errno[code])).not.toThrow();
  },
);

test("an interrupted full sync is retried", () => {
  const results = [errno.EINTR, errno.EINTR, 0];
  runFullSync(() => results.shift() ?? errno.EIO);
  expect(results).toEqual([]);
});
