/** An invitation as one shell-safe word: `pci1:ROLE:DATACENTER:DOMAIN:CA_HASH:ID:SECRET`. */

export type JoinRole = "client" | "server";

export interface InvitationText {
  readonly role: JoinRole;
  readonly datacenter: string;
  /** Without the final dot. */
  readonly domain: string;
  /** SHA-256 of the signing CA's certificate in DER, as lower-case hex. */
  readonly caHash: string;
  /** 12 hex digits. */
  readonly id: string;
  /** 64 hex digits. */
  readonly secret: string;
}

const pattern = /^pci1:(client|server):([\w-]+):([\w.-]+):([\da-f]{64}):([\da-f]{12}):([\da-f]{64})$/u;

export function renderInvitation({ role, datacenter, domain, caHash, id, secret }: InvitationText): string {
  return ["pci1", role, datacenter, domain, caHash, id, secret].join(":");
}

/** Ignores surrounding white space. Returns `undefined` for a truncated word, or one of another version. */
export function parseInvitation(text: string): InvitationText | undefined {
  const match = pattern.exec(text.trim());
  if (match === null) return undefined;
  const [, role, datacenter = "", domain = "", caHash = "", id = "", secret = ""] = match;
  return { role: role === "server" ? "server" : "client", datacenter, domain, caHash, id, secret };
}

/** Returns the last invitation in a text, such as the output of `cluster invite` in either format. */
export function findInvitation(text: string): InvitationText | undefined {
  return text
    .split(/[\s"']+/u)
    .map((word) => parseInvitation(word))
    .findLast((one) => one !== undefined);
}
