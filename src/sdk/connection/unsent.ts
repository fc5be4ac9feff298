/** Proves that a request was not sent. For `fetch`, Node and Bun give codes, Deno a text, and browsers no detail. */
import { ConnectionError } from "../../client/http/direct/connection.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { causesOf, systemErrorOf } from "../failures.ts";

/** `EHOSTUNREACH` and `ETIMEDOUT` also end established connections, so only their system call tells. */
const unsentCalls = /^(?:connect|getaddrinfo)$/u;
const unsentCodes = /^(?:ENOTFOUND|UND_ERR_CONNECT_TIMEOUT)$/u;
const handshakeCodes = /CERT|^UNABLE_TO_VERIFY_|^ERR_SSL_\w*(?:WRONG_VERSION|HANDSHAKE_FAILURE|PROTOCOL)/u;
/** Bun's "TLS handshake failed" proves nothing: it also reports a bad record after the request. */
const unsentTexts = /client error \(Connect\)|tcp connect error|before secure TLS connection/u;

/** Reports whether a failure happened before the server could have received anything. */
export function isUnsent(error: unknown): boolean {
  if (error instanceof ConnectionError) return !error.isSent;
  const code = systemErrorOf(error);
  return code === "ECONNREFUSED" || code === "ENOTFOUND" || causesOf(error).some(isConnectFailure);
}

function isConnectFailure(error: Error): boolean {
  if (error instanceof ProconsulError) return false;
  const { errors } = error as { readonly errors?: unknown };
  // Node tries each address of a host name.
  if (Array.isArray(errors)) return errors.length > 0 && errors.every(isUnsent);
  const { code, syscall, text } = detailsOf(error);
  return (
    unsentCalls.test(syscall) || unsentCodes.test(code) || handshakeCodes.test(code) || unsentTexts.test(text)
  );
}

export function detailsOf(error: Error): Readonly<Record<"code" | "syscall" | "text", string>> {
  return {
    code: "code" in error ? String(error.code) : "",
    syscall: "syscall" in error ? String(error.syscall) : "",
    // A path may contain any of the words.
    text: error.message.replaceAll(/https?:\/\/\S+/gu, ""),
  };
}
