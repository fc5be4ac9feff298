import { ProconsulError } from "../errors.ts";

/** A low-level network failure. Callers turn it into a user-facing message. */
export class NetworkError extends ProconsulError {
  readonly code = "network";
  /** errno or TLS name, such as `ECONNREFUSED` or `DEPTH_ZERO_SELF_SIGNED_CERT`; "" if unknown. */
  readonly errno: string;
  /** Address that was dialled, if name resolution got that far. */
  readonly address: string | undefined;

  constructor(
    message: string,
    facts: { readonly errno: string; readonly address: string | undefined; readonly cause: unknown },
  ) {
    super(message, { cause: facts.cause });
    this.errno = facts.errno;
    this.address = facts.address;
  }
}

/** Returns Go's words for an error code of `getaddrinfo`, which reports a silent name server like a failing one. */
export function lookupReason(errno: string): string | undefined {
  if (errno === "ENOTFOUND") return "no such host";
  return errno === "EAI_AGAIN" || errno === "EAI_FAIL" ? "server misbehaving" : undefined;
}
