/** Sources for the KV store. */
import * as wireSession from "../../../wire/sessions/structs.ts";
import { exactKey, kvRead, toPair, type KvPair } from "../../../client/kv/kv.ts";
import { kvChildren, kvCount } from "../../../client/kv/pages.ts";
import { listOf, type Read } from "../../../client/json/reader.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { apiRoute } from "../../../client/http/route.ts";
import { pickOf } from "../../../client/json/derive.ts";
import type { PagesSource, Source } from "../live.ts";

/** Lists the direct children of a folder in key order. Subfolders end in a slash. */
export function childrenOf(prefix: string): PagesSource<string> {
  return {
    key: `children:${prefix}`,
    topics: [`kv:${prefix}`],
    hasNamesOnly: true,
    readPage: (agent, options) => kvChildren(agent, prefix, options),
    cursorOf: (path) => path,
    cursorOfChange: ({ key }) => childOn(prefix, key),
  };
}

/** Returns the direct child of `prefix` that is or contains `key`. */
function childOn(prefix: string, key: string): string {
  const end = key.indexOf("/", prefix.length);
  return end === -1 ? key : key.slice(0, end + 1);
}

/** A key's entry; `pair` is undefined if the key does not exist. */
export interface KeyState {
  readonly pair: KvPair | undefined;
}

export function oneKey(key: string): Source<KeyState> {
  return {
    key: `key:${key}`,
    isErasable: true,
    topics: [`key:${key}`],
    read: async (agent, options) => {
      const { found: pair, index } = await kvRead(agent, exactKey(key), options);
      return { value: { pair }, index };
    },
    apply: (state, changes) => {
      const last = changes.at(-1);
      if (last === undefined) return state;
      return { pair: last.op === "put" ? toPair(last.row) : undefined };
    },
  };
}

const toHolders = listOf(pickOf(wireSession.Session, { ID: true, Name: true, Node: true }));
/** Session that holds a key's lock. */
export type Holder = Read<typeof toHolders>[number];

/** Reads a session by ID. The list is empty once the session is invalidated. */
export function holderOf(session: string): Source<readonly Holder[]> {
  return {
    key: `holder:${session}`,
    topics: ["sessions"],
    read: (agent, options) =>
      read(agent, apiRoute("GET /v1/session/info/{id}", { id: session }), { ...options, to: toHolders }),
  };
}

/** Counts the keys under a prefix, recursively. */
export function countBelow(prefix: string): Source<number> {
  return {
    key: `count:${prefix}`,
    needs: [{ Resource: "key", Segment: prefix }],
    topics: [`kv:${prefix}`],
    concerns: ({ op, row }) => op === "delete" || isNew(toPair(row)),
    read: async (agent, options) => {
      const { total, ...reading } = await kvCount(agent, prefix, options);
      return { ...reading, value: total };
    },
  };
}

function isNew({ CreateIndex, ModifyIndex }: KvPair): boolean {
  return CreateIndex === ModifyIndex;
}
