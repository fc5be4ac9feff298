/**
 * KV search: words in names and values, locked keys, or one folder level.
 *
 * No index applies, so keys are scanned in short steps that yield to other requests. The scan is bounded; clients
 * continue from the returned cursor.
 */
import { kvMaxIndex } from "../../state/kv/kv.ts";
import { kvsFind } from "../../wire/rpc/find-methods.ts";
import type { FoundKeys, KeyFindRequest } from "../../wire/kv/structs.ts";
import { readMeta } from "../blocking.ts";
import { endpoint, type AnyEndpoint, type Caller, type ServerContext } from "../context.ts";
import { defaultSearchLimits, KeySearch } from "./key-search.ts";
import type { SlicedWork } from "../../lib/async/sliced-work.ts";

export function kvFindEndpoints(): readonly AnyEndpoint[] {
  async function find(server: ServerContext, request: KeyFindRequest, caller: Caller): Promise<FoundKeys> {
    const { consensus } = server;
    if (request.RequireConsistent) await consensus.verifyLeader();
    // Take the index first, so that a watcher sees changes made during the scan.
    const meta = readMeta(server, request, Math.max(1, kvMaxIndex(caller.scope)));
    const { authorizer } = caller;
    const search = new KeySearch(caller.scope, request, { authorizer, limits: defaultSearchLimits });
    await caller.job.run(complete(search));
    return { ...search.found(), ...meta };
  }

  return [endpoint({ method: kvsFind, handle: find })];
}

function* complete(search: KeySearch): SlicedWork<void> {
  while (!search.step()) yield;
}
