import { expect, test } from "bun:test";
import { hexOf64 } from "../../lib/bytes/fnv64.ts";
import { parsePosition, renderPositionSuffix } from "./stream-position.ts";

const epochs = [0, 1, 0x0fff_ffff, 0xffff_ffff].map((high) => hexOf64({ high, low: 7 }));

test.each(["", ...epochs])("a position with the epoch %j is parsed as it was rendered", (epoch) => {
  for (const event of ["", "0a1b2c3d-0000-4000-8000-000000000001"]) {
    expect(parsePosition(`42${renderPositionSuffix({ epoch, event })}`)).toEqual({ index: 42, epoch, event });
  }
});
