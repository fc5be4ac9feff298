/** KV search RPC. A Proconsul extension. */
import { FoundKeys, KeyFindRequest } from "../structs/kv.ts";
import { read } from "./method.ts";

/** Scans a limited number of keys under a prefix. */
export const kvsFind = read("KVS.Find", KeyFindRequest, FoundKeys);
