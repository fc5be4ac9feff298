/** Fuzz targets for certificates, CSRs, SPIFFE IDs and CA settings. */
import { deepEqual } from "node:assert/strict";
import { builtInSettings } from "../../../src/config/build/ca-settings.ts";
import { parseSpiffeId, renderSpiffeId } from "../../../src/domain/spiffe.ts";
import { keyTools } from "../../../src/runtime/certificates/keys.ts";
import { testCertificates } from "../../../src/runtime/testing/certificates.ts";
import type { JsonObject } from "../../../src/wire/schema/codec.ts";
import { parseFirstJson } from "../../../src/wire/schema/parse-json.ts";
import { certificateBytes } from "../../../src/wire/x509/pem-certificate.ts";
import { decodePem, encodePem } from "../../../src/wire/x509/pem.ts";
import { readIssuer } from "../../../src/wire/x509/read-certificate.ts";
import { readRequest, writeRequest } from "../../../src/wire/x509/requests.ts";
import { pure, pureText, refusable, type FuzzTargetPlan } from "../target.ts";

const label = "CERTIFICATE REQUEST";
const uri = "spiffe://1234.consul/ns/default/dc/dc1/svc/web";

function request(): Uint8Array {
  const key = keyTools.open(testCertificates(["a"]).leaf.key);
  const names = { uris: [uri], dnsNames: ["a.b"], ipAddresses: [Uint8Array.of(127, 0, 0, 1)] };
  return decodePem(writeRequest(key, names))?.bytes ?? new Uint8Array();
}

export const certificateTargets: readonly FuzzTargetPlan[] = [
  pure(
    {
      name: "certificate",
      form: "bytes",
      seeds: () => {
        const { authority, leaf } = testCertificates(["localhost", "127.0.0.1"]);
        return [authority, leaf].map(({ cert }) => certificateBytes(cert));
      },
    },
    (input) => void readIssuer(input),
  ),
  pure({ name: "certificate-request", form: "bytes", seeds: () => [request()] }, (bytes) => {
    const { publicKey, signed } = readRequest(encodePem({ label, bytes }));
    if (signed !== undefined) refusable(() => keyTools.hasSigned(publicKey, signed));
  }),
  pureText(
    {
      name: "spiffe",
      words: [
        "spiffe://",
        "/ns/",
        "/dc/",
        "/svc/",
        "/ap/",
        "/agent/client",
        "/gateway/mesh",
        "%2F",
        "%",
        "?",
        "#",
      ],
      seeds: [uri, "spiffe://1.consul/agent/client/dc/dc1/id/n", "spiffe://1.consul"],
    },
    (text) => {
      // A SPIFFE ID must round-trip.
      const id = parseSpiffeId(text);
      deepEqual(parseSpiffeId(renderSpiffeId(id)), id);
    },
  ),
  pureText(
    {
      name: "authority-settings",
      words: [
        "LeafCertTTL",
        "leaf_cert_ttl",
        "PrivateKeyBits",
        "CSRMaxPerSecond",
        '"',
        ":",
        "72h",
        "-1",
        "{",
        "}",
        "[]",
      ],
      seeds: [
        '{"LeafCertTTL":"72h","PrivateKeyType":"rsa","PrivateKeyBits":2048}',
        '{"CSRMaxPerSecond":"1e9"}',
      ],
    },
    (text) => {
      const value = parseFirstJson(text);
      if (typeof value === "object" && value !== null && !Array.isArray(value))
        builtInSettings(value as JsonObject);
    },
  ),
];
