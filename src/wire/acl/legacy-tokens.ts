/** Finds the tokens of the ACL system before Consul 1.4 in snapshot records. Source: Consul 1.9's structs/acl.go. */
import { DecodeError } from "../../lib/errors.ts";
import { decodeMsgpack } from "../schema/codec.ts";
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
export function findLegacyTokens(
  records: Iterable<{ readonly type: number; readonly value: Uint8Array }>,
): readonly LegacyToken[] {
  const tokens: LegacyToken[] = [];
  for (const { type, value } of records) {
    if (type !== tokenRecordTypes.legacy && type !== tokenRecordTypes.current) continue;
    try {
      const token = legacyTokenOf(value);
      if (token !== undefined) tokens.push(token);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
    }
  }
  return tokens;
}

function legacyTokenOf(record: Uint8Array): LegacyToken | undefined {
  const token = decodeMsgpack(StoredToken, record);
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
