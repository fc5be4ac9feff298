/** Diffs the rows of a secondary datacenter against the primary's. */

/** The compared part of a row. Indexes are not: a restored snapshot may reuse them. */
export interface RowDigest {
  readonly id: string;
  /** Absent for the default namespace. */
  readonly namespace?: string | undefined;
  readonly hash: Uint8Array | null;
  /** A token's secret, which its hash leaves out; absent where it is hidden. */
  readonly secret?: string;
  /** The fields added after Consul 1.16. An older server drops them from its copy, but keeps the primary's hash. */
  readonly added?: string;
  /** Name of a policy or role. */
  readonly name?: string;
  /** Description of a token, by which operators recognize it. */
  readonly description?: string;
  /** Set on an anonymous token that has permissions. Every cluster has that token, with the same IDs. */
  readonly isCustomized?: boolean;
}

export interface Differences {
  readonly deletions: readonly string[];
  readonly updates: readonly string[];
}

/** A token that was created again with another secret is deleted and written anew, as secrets are immutable. */
export function differences(local: readonly RowDigest[], remote: readonly RowDigest[]): Differences {
  const wanted = new Map(remote.map((row) => [row.id, row]));
  const isGone = ({ id, secret }: RowDigest): boolean => {
    const row = wanted.get(id);
    return row === undefined || (row.secret ?? secret) !== secret;
  };
  const hashes = new Map(local.filter((row) => !isGone(row)).map((row) => [row.id, textOf(row)]));
  return {
    deletions: local.filter(isGone).map(({ id }) => id),
    updates: remote.filter((row) => hashes.get(row.id) !== textOf(row)).map(({ id }) => id),
  };
}

function textOf({ hash, added = "" }: RowDigest): string {
  return (hash === null ? "" : hash.toBase64()) + added;
}
