import { expect, test } from "bun:test";
import { setSystemMetadata } from "../cluster/system-metadata.ts";
import { metadataPrefix } from "../namespaces/table.ts";
import { StateStore } from "../store/store.ts";
import { floorKey, floorsIndex } from "./health-floors.ts";

test("in a namespace, the index of one share ignores the others", () => {
  const team = new StateStore().in("team");
  setSystemMetadata(team, 3, { Key: metadataPrefix(team) + floorKey("web"), Value: "50" });
  setSystemMetadata(team, 4, { Key: metadataPrefix(team) + floorKey("db"), Value: "50" });
  expect(["Web", "db", ""].map((name) => floorsIndex(team, name))).toEqual([3, 4, 4]);
});
