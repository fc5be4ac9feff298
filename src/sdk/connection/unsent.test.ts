import { expect, test } from "bun:test";
import { isUnsent } from "./unsent.ts";

const coded = (code: string, syscall = "", text = ""): Error =>
  Object.assign(new Error(text), { code, syscall });
const deno = (text: string): Error => new Error(`error sending request for url (http://a/): ${text}`);
const unreachable = coded("EHOSTUNREACH", "connect");

const cases: readonly (readonly [string, Error, "unsent" | "broken" | undefined])[] = [
  ["an unreachable host", unreachable, "unsent"],
  ["a host that became unreachable", coded("EHOSTUNREACH", "read"), "broken"],
  ["all addresses of a name", new AggregateError([unreachable, coded("ETIMEDOUT", "connect")]), "unsent"],
  ["a refusal without a code", new Error("connect ECONNREFUSED 127.0.0.1:80"), "unsent"],
  ["a failed lookup", coded("EAI_AGAIN", "getaddrinfo"), "unsent"],
  ["an untrusted certificate", coded("DEPTH_ZERO_SELF_SIGNED_CERT"), "unsent"],
  ["a port without TLS in Node", coded("ERR_SSL_WRONG_VERSION_NUMBER"), "unsent"],
  ["a bad TLS record in Bun", coded("EPROTO", "", "EPROTO: The TLS handshake failed."), "broken"],
  ["a damaged TLS record", coded("ERR_SSL_DECRYPTION_FAILED_OR_BAD_RECORD_MAC"), "broken"],
  ["a handshake in Deno", deno("client error (Connect): tls handshake eof"), "unsent"],
  ["a closed connection in Deno", deno("client error (SendRequest): connection closed"), "broken"],
  ["a reset in Deno", new Error("Connection reset by peer (os error 104)"), "broken"],
  ["a misleading path", coded("Malformed_HTTP_Response", "", 'fetching "http://a/ECONNREFUSED"'), "broken"],
  ["any failure in a browser", new TypeError("Failed to fetch"), "broken"],
  ["a forbidden redirect", new Error("unexpected redirect"), undefined],
  ["an invalid argument", coded("ERR_INVALID_ARG_VALUE"), undefined],
];

for (const [name, cause, kind] of cases) {
  test(`classifies ${name}`, () => {
    expect([cause, new TypeError("fetch failed", { cause })].map(isUnsent)).toEqual([
      kind === "unsent",
      kind === "unsent",
    ]);
  });
}
