import { expect, test } from "bun:test";
import { recordCases } from "../../lib/testing/recorded.ts";
import { runCatalogCase } from "../../state/txn/testing/catalog-cases.ts";
import { stateMachine } from "../state-machine.ts";

test("seeded catalog transactions give the recorded responses and snapshots", async () => {
  const recorded = await recordCases(250, (draw, record) => {
    runCatalogCase(draw, record, (store) => [...stateMachine(store).snapshot()]);
  });
  expect(recorded).toMatchInlineSnapshot(`
    "10 Error while renaming Node ID
    303 Invalid Service Meta
    2241 Missing node registration
    306 Missing service registration
    736 cannot insert in read-only transaction
    495 check _ on node _ doesn't exist
    2256 committed
    261 failed health check lookup: index error: object is missing a value for this inde
    339 failed to delete check _ on node _, index is stale
    278 failed to delete node _, index is stale
    374 failed to delete service _ on node _, index is stale
    159 failed to set check _ on node _, index is stale
    256 failed to set node _, index is stale
    203 failed to set service _ on node _, index is stale
    250 legacy rules
    369 node _ doesn't exist
    187 node lookup by ID failed
    469 read
    5244 rolled back
    515 service _ on node _ doesn't exist
    750 stored
    259 unknown Check verb _
    253 unknown Node verb _
    254 unknown Service verb _
    7031 write
    c402d0ed6ae0f1cb"
  `);
});
