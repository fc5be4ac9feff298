import type { AuditLog } from "./audit.ts";

/** The parts of a server's configuration that invitations need. */
export interface JoiningHost {
  /** Without the final dot. */
  readonly domain: string;
  /** Value of `auto_encrypt.allow_tls`, with the service mesh enabled. */
  readonly signsClients: boolean;
  /** Returns the SHA-256 of the CA whose key the server holds, in hex. */
  caHash(): string | undefined;
  /** Removes a failed or left member from the gossip pools. Absent without gossip. */
  prune?(name: string): Promise<void>;
  /** Throws `RpcError` while a configured audit log is not open yet. */
  auditLog(): AuditLog | undefined;
}
