import { expect, spyOn, test } from "bun:test";
import { HttpWorld } from "../../http/testing/world.ts";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { AbandonedError } from "../../lib/scheduling/callers.ts";
import { kvSet } from "../../state/kv/kv.ts";
import { kvs } from "../../state/kv/tables.ts";
import { DirEntry, KVSRequest } from "../../wire/kv/structs.ts";
import { kvsApply } from "../../wire/rpc/methods.ts";
import { atomicKeysMax } from "./tree-deletion.ts";

test("a reset stops the deletion of a large tree between its commits", async () => {
  const { send, store, context, rpc, clock } = new HttpWorld();
  await send("PUT namespace", { Name: "team", Quota: { Keys: 100_000 } });
  const scope = store.in("team");
  for (let at = 0; at < 2 * atomicKeysMax; at += 1) {
    kvSet(scope, 1, DirEntry.make({ Key: utf8ByteString(`tree/${at}`) }));
  }

  const reset = new AbortController();
  const propose = context.consensus.propose.bind(context.consensus);
  const proposals = spyOn(context.consensus, "propose").mockImplementation((...args) => {
    reset.abort();
    return propose(...args);
  });
  const Token = 'namespace "team" { key_prefix "" { policy = "write" } }';
  const request = KVSRequest.make({
    Op: "delete-tree",
    DirEnt: DirEntry.make({ Key: utf8ByteString("tree/") }),
    Token,
  });
  const outcome = rpc
    .call({ ...kvsApply, namespace: "team" }, request, reset.signal)
    .catch((error: unknown) => error);
  await clock.pass(1_000);

  expect(await outcome).toBeInstanceOf(AbandonedError);
  expect(proposals).toHaveBeenCalledTimes(1);
  expect(kvs.scan(scope).size).toBeGreaterThan(atomicKeysMax);
});
