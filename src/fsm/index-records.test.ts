import { expect, test } from "bun:test";
import { StateStore } from "../state/store/store.ts";
import { indexPart } from "./index-records.ts";
import { indexOfService } from "../state/catalog/tables.ts";

test("Consul's local catalog indexes are read as ours, and written back up to date", () => {
  const store = new StateStore();
  const [record] = indexPart.restore;
  if (record === undefined || !("put" in record)) throw new Error("indexes are restored one by one");
  const given = { "peer.~:service.Web": 7, "service.web": 5, "peer.~:node.n1": 3, kvs: 4 };
  for (const [Key, Value] of Object.entries(given)) record.put(store, { Key, Value } as never, 9);
  expect(store.maxIndex(indexOfService("web"))).toBe(7);
  store.setIndex(indexOfService("web"), 12);
  expect([...indexPart.records(store, 12)].map(({ value }) => value)).toEqual([
    { Key: "kvs", Value: 4 },
    { Key: "service.web", Value: 12 },
    { Key: "peer.~:service.web", Value: 12 },
  ]);
});
