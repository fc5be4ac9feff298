/** Keyring interface of a gossip pool, for the layers above gossip. Keys in strings are base64. */

export type KeyOperationKind = "install" | "use" | "remove" | "list";

/** One operation on every node of a pool. */
export interface KeyringCall {
  readonly operation: KeyOperationKind;
  /** Raw key; empty for `list`. */
  readonly key: Uint8Array;
  /** Number of other nodes that relay a copy of each response: 0…5. */
  readonly relayFactor?: number;
}

/** Aggregated result of a keyring operation. */
export interface KeyringResult {
  /** Messages by node name. */
  readonly messages: Readonly<Record<string, string>>;
  /** Key → how many nodes have it. */
  readonly keys: Readonly<Record<string, number>>;
  /** Key → how many nodes encrypt with it. */
  readonly primaryKeys: Readonly<Record<string, number>>;
  readonly nodeCount: number;
  readonly responseCount: number;
  readonly failureCount: number;
  /** Overall error, worded as in Consul. */
  readonly problem: string | undefined;
}

export interface KeyringPool {
  /**
   * Resolves when every node has responded or the query times out. Rejects with a `ProconsulError` if the query cannot
   * be sent.
   */
  keyring(call: KeyringCall): Promise<KeyringResult>;
}

/** Returns Consul's message for a keyring operation on a node without encryption. */
export function noKeyring(operation: KeyOperationKind): string {
  return operation === "list"
    ? "Keyring is empty (encryption not enabled)"
    : "No keyring to modify (encryption not enabled)";
}

/** A pool of one node without keys: an agent without gossip, and tests. */
export function soloKeyringPool(nodeName: string): KeyringPool {
  return {
    keyring: ({ operation }) =>
      Promise.resolve({
        messages: { [nodeName]: noKeyring(operation) },
        keys: {},
        primaryKeys: { "": 1 },
        nodeCount: 1,
        responseCount: 1,
        failureCount: 1,
        problem: "1/1 nodes reported failure",
      }),
  };
}
