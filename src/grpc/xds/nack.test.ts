import { expect, test } from "bun:test";
import { nackReason } from "./nack.ts";

const key = String.raw`inline_string: "-----BEGIN EC PRIVATE KEY-----\nHUNTER2\n-----END \"EC\" PRIVATE KEY-----\n"`;
const message = `name: "shop"
type: STATIC
connect_timeout {
}
transport_socket {
  name: "tls"
  typed_config {
    [type.googleapis.com/envoy.extensions.transport_sockets.tls.v3.UpstreamTlsContext] {
      common_tls_context {
        tls_certificates {
          private_key {
            ${key}
          }
        }
      }
    }
  }
}
`;
const cause =
  "Proto constraint validation failed (ClusterValidationError.ConnectTimeout: value must be greater than 0s)";
const cut = `${message.slice(0, message.indexOf("HUNTER2") + 3)}...(truncated)`;

test.each([
  ["of 1.40", `goo.gle/debugonly  \n${message}: ${cause}`, `name: "shop": ${cause}`],
  ["of 1.36", `${message}: ${cause}`, `name: "shop": ${cause}`],
  ["of 1.26", `${cause}: ${message}`, `${cause}: name: "shop"`],
  ["that is cut", `${cause}: ${cut}`, `${cause}: name: "shop"`],
  ["that begins with a key", `${cause}: ${key}`, `${cause}: inline_string`],
  [
    "that is cut in its first member",
    `${cause}: ${key.slice(0, 50)}...(truncated)`,
    `${cause}: inline_string`,
  ],
  ["without a reason", `inline_bytes: "HUN...(truncated)`, "no reason given"],
  [
    "of one sentence",
    'Error adding/updating listener(s) public_listener:0.0.0.0:21000: unknown cluster "a"',
    'Error adding/updating listener(s) public_listener:0.0.0.0:21000: unknown cluster "a"',
  ],
  ["of nothing", "", "no reason given"],
])("a NACK %s is logged with its reason and without private keys", (_, refusal, reason) => {
  expect(nackReason(refusal)).toBe(reason);
});
