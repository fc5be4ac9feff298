/** RPCs of the key history. Proconsul extensions. */
import { bool } from "../schema/scalars.ts";
import { DCSpecificRequest } from "../structs/common.ts";
import {
  DeletedKeys,
  DeletedKeysRequest,
  IndexedKeyHistoryLimits,
  KeyHistoryLimitsRequest,
  KeyPurgeRequest,
  KeyRevertRequest,
  KeyVersions,
  KeyVersionsRequest,
} from "../structs/kv-history.ts";
import { read, write } from "./method.ts";

export const kvsVersions = read("KVS.Versions", KeyVersionsRequest, KeyVersions);
export const kvsDeleted = read("KVS.Deleted", DeletedKeysRequest, DeletedKeys);
/** Returns false for a failed check-and-set. */
export const kvsRevert = write("KVS.Revert", KeyRevertRequest, bool);
export const kvsPurge = write("KVS.Purge", KeyPurgeRequest, bool);
export const kvsHistoryLimits = read("KVS.HistoryLimits", DCSpecificRequest, IndexedKeyHistoryLimits);
export const kvsSetHistoryLimits = write("KVS.SetHistoryLimits", KeyHistoryLimitsRequest, bool);

/** Begins the error of KVS.Revert for a version that is not retained. */
export const unknownVersionText = "Version not found";
/** Begins the error of KVS.SetHistoryLimits. */
export const invalidLimitsText = "Invalid key history limits";
