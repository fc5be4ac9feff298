/** The bulk requests of `bench/stalls.ts`, and the data that they need. */
import { execFile } from "node:child_process";
import { randomBytes } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { transact, type HttpClient } from "./http-client.ts";

const syncFileCount = 12_500;
const syncFileBytes = 4_000;
const Node = "crowded";

export interface BulkTarget {
  readonly client: HttpClient;
  readonly url: string;
  readonly program: string;
}

export interface BulkRequest {
  readonly name: string;
  run(target: BulkTarget): Promise<unknown>;
}

/** Stores the data, and returns the requests in the order in which they must run. */
export async function prepareBulkRequests(client: HttpClient, keyCount: number): Promise<BulkRequest[]> {
  const [heldCount, serviceCount] = [Math.ceil(keyCount / 5), Math.ceil(keyCount / 20)];
  const created = await client.put("/v1/session/create", { Behavior: "delete", NodeChecks: [] });
  const { ID: Session } = JSON.parse(created.body.toString()) as { readonly ID: string };
  const Value = btoa("value");
  await transact(client, keyCount, (at) => [{ KV: { Verb: "set", Key: `tree/${at}`, Value } }]);
  await transact(client, heldCount, (at) => [{ KV: { Verb: "lock", Key: `held/${at}`, Session } }]);
  await client.put("/v1/catalog/register", { Node, Address: "198.18.0.1" });
  await transact(client, serviceCount, registerService);
  const { body: snapshot } = await client.get("/v1/snapshot");
  const [keys, held, services] = [keyCount, heldCount, serviceCount].map((one) => one.toLocaleString("en"));
  return [
    {
      name: `list ${keys} keys in a transaction`,
      run: (to) => to.client.put("/v1/txn", [{ KV: { Verb: "get-tree", Key: "tree/" } }]),
    },
    {
      name: `deregister a node with ${services} services`,
      run: (to) => to.client.put("/v1/catalog/deregister", { Node }),
    },
    { name: `end a session with ${held} keys`, run: (to) => to.client.put(`/v1/session/destroy/${Session}`) },
    { name: `delete a tree of ${keys} keys`, run: (to) => to.client.send("DELETE", "/v1/kv/tree/?recurse") },
    { name: "restore a snapshot of all that", run: (to) => to.client.send("PUT", "/v1/snapshot", snapshot) },
  ];
}

/** Writes the files of a `kv sync`. Disposing removes them. */
export function prepareSync(): BulkRequest & Disposable {
  const folder = mkdtempSync(join(tmpdir(), "proconsul-bench-"));
  for (let at = 0; at < syncFileCount; at += 1)
    writeFileSync(join(folder, `file-${at}`), randomBytes(syncFileBytes));
  return {
    name: `kv sync of ${(syncFileCount * syncFileBytes) / 1e6} MB`,
    run: ({ program, url }) =>
      promisify(execFile)(program, ["kv", "sync", `-http-addr=${url}`, folder, "synced/"], {
        maxBuffer: Infinity,
      }),
    [Symbol.dispose]: () => rmSync(folder, { recursive: true }),
  };
}

function registerService(at: number): readonly object[] {
  const ID = `service-${at}`;
  return [
    { Service: { Verb: "set", Node, Service: { ID, Service: ID } } },
    { Check: { Verb: "set", Check: { Node, CheckID: `check-${at}`, ServiceID: ID, Status: "passing" } } },
  ];
}
