/** Classifies the rejections of `fetch`. Node and Bun give codes, Deno a text, and browsers no detail. */
import { causesOf, systemErrorOf } from "../failures.ts";

/** `unsent`: no connection was established. `broken`: the server may have received the request. */
export type FetchFailure = "unsent" | "broken";

/** `EHOSTUNREACH` and `ETIMEDOUT` also end established connections, so only their system call tells. */
const unsentCalls = /^(?:connect|getaddrinfo)$/u;
const unsentCodes = /^(?:ENOTFOUND|UND_ERR_CONNECT_TIMEOUT)$/u;
const handshakeCodes = /CERT|^UNABLE_TO_VERIFY_|^ERR_SSL_\w*(?:WRONG_VERSION|HANDSHAKE_FAILURE|PROTOCOL)/u;
const unsentTexts =
  /client error \(Connect\)|tcp connect error|before secure TLS connection|TLS handshake failed/u;
const systemCodes =
  /^E(?:CONNRESET|CONNABORTED|PIPE|TIMEDOUT|HOSTUNREACH|HOSTDOWN|NETUNREACH|NETDOWN|PROTO)$/u;
const protocolCodes =
  /^(?:UND_ERR_(?:SOCKET|HEADERS_TIMEOUT)|HPE_|ERR_SSL_|Malformed_HTTP|ConnectionClosed)/u;
/** Deno twice, then Chromium, Firefox and Safari. */
const brokenTexts = /^error sending request|\(os error \d+\)|^Failed to fetch|^NetworkError|^Load failed/u;

/** Returns `undefined` for an error that is not the network's, such as an invalid header. */
export function fetchFailureOf(error: unknown): FetchFailure | undefined {
  const causes = causesOf(error);
  if (systemErrorOf(error) === "ECONNREFUSED" || causes.some(isUnsent)) return "unsent";
  return causes.some(isBroken) ? "broken" : undefined;
}

function isUnsent(error: Error): boolean {
  const { errors } = error as { readonly errors?: unknown };
  // Node tries each address of a host name.
  if (Array.isArray(errors))
    return errors.length > 0 && errors.every((one) => fetchFailureOf(one) === "unsent");
  const { code, syscall, text } = detailsOf(error);
  return (
    unsentCalls.test(syscall) || unsentCodes.test(code) || handshakeCodes.test(code) || unsentTexts.test(text)
  );
}

function isBroken(error: Error): boolean {
  const { code, text } = detailsOf(error);
  return systemCodes.test(code) || protocolCodes.test(code) || brokenTexts.test(text);
}

function detailsOf(error: Error): Readonly<Record<"code" | "syscall" | "text", string>> {
  return {
    code: "code" in error ? String(error.code) : "",
    syscall: "syscall" in error ? String(error.syscall) : "",
    // A path may contain any of the words.
    text: error.message.replaceAll(/https?:\/\/\S+/gu, ""),
  };
}
