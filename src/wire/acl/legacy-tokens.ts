/** Finds the tokens of the ACL system before Consul 1.4 in snapshot records. Source: Consul 1.9's structs/acl.go. */
import { DecodeError } from "../../lib/errors.ts";
import { decodeMsgpack, type Infer } from "../schema/codec.ts";
import { any, list } from "../schema/collections.ts";
import { str, uint } from "../schema/scalars.ts";
import { struct } from "../schema/struct.ts";
import { exactTime } from "../schema/time.ts";

/** Snapshot records that hold tokens: that of Consul 1.3 and older, and the present one. */
export const tokenRecordTypes = { legacy: 4, current: 17 } as const;

/** The fields of both records. `ID` and `Name` are the older names of `SecretID` and `Description`. */
const StoredToken = struct("ACLToken", {
  AccessorID: str,
  SecretID: str,
  ID: str,
  Description: str,
  Name: str,
  Type: str,
  Rules: str,
  Policies: list(any),
  Roles: list(any),
  ServiceIdentities: list(any),
  NodeIdentities: list(any),
  CreateTime: exactTime,
  ModifyIndex: uint,
});

interface TokenRecord {
  readonly type: number;
  readonly value: Uint8Array;
}

/** A legacy token, without its secret. */
export interface LegacyToken {
  /** "" until Consul's leader has assigned one. */
  readonly accessor: string;
  readonly description: string;
  /**
   * Source of its permissions in Consul 1.10 and older: `links` are policies, roles and identities, which override the
   * management type, which overrides the rules. Consul 1.11 and newer honor only links.
   */
  readonly grant: "links" | "management" | "rules";
  /** In the legacy syntax. */
  readonly rules: string;
  readonly modifyIndex: number;
}

/** Skips records of other types, and unreadable ones. */
export function findLegacyTokens(records: Iterable<TokenRecord>): readonly LegacyToken[] {
  return storedTokens(records).flatMap((token) => legacyTokenOf(token) ?? []);
}

/** Counts the token records that `findLegacyTokens` skips. */
export function countUnreadableTokens(records: Iterable<TokenRecord>): number {
  let count = 0;
  for (const record of records) {
    if (isTokenType(record.type) && storedTokens([record]).length === 0) count += 1;
  }
  return count;
}

function isTokenType(type: number): boolean {
  return type === tokenRecordTypes.legacy || type === tokenRecordTypes.current;
}

function storedTokens(records: Iterable<TokenRecord>): readonly Infer<typeof StoredToken>[] {
  const tokens: Infer<typeof StoredToken>[] = [];
  for (const { type, value } of records) {
    if (!isTokenType(type)) continue;
    try {
      tokens.push(decodeMsgpack(StoredToken, value));
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }
  return tokens;
}

/** Returns the secrets of all tokens, legacy or not. Skips unreadable records. */
export function findTokenSecrets(records: Iterable<TokenRecord>): readonly string[] {
  return storedTokens(records).map(({ SecretID, ID }) => SecretID || ID);
}

function legacyTokenOf(token: Infer<typeof StoredToken>): LegacyToken | undefined {
  if (token.Type === "" && token.Rules === "") return undefined;
  const links = [token.Policies, token.Roles, token.ServiceIdentities, token.NodeIdentities];
  const hasLinks = links.some((one) => (one?.length ?? 0) > 0);
  // The bootstrap and master tokens have the management type too, but were never written by the legacy API, which
  // sets no creation time. A token of that API is missing on a server that replays the log, even if it has links.
  if (hasLinks && token.Rules === "" && (token.CreateTime ?? 0n) > 0n) return undefined;
  const secret = token.SecretID || token.ID;
  const description = token.Description || token.Name;
  return {
    accessor: token.AccessorID,
    // The legacy API let users choose any secret, also the token's name.
    description: secret === "" ? description : description.replaceAll(secret, "<hidden>"),
    grant: hasLinks ? "links" : token.Type === "management" ? "management" : "rules",
    rules: token.Rules,
    modifyIndex: token.ModifyIndex,
  };
}
