/** Checks and the CLI name the cause when they refuse a certificate that Consul accepts. */
import { expect, test } from "bun:test";
import { generateKeyPairSync } from "node:crypto";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { renderExchangeFailure } from "../../client/http/transport-text.ts";
import { messageOf } from "../../lib/errors.ts";
import type { NetworkError } from "../../lib/errors/network-error.ts";
import { systemCheckIo } from "../../runtime/checks/io.ts";
import { nodeTransports } from "../../runtime/http/transport.ts";
import { ext, oddCertificate } from "../../runtime/tls/testing/odd-certificates.ts";

const keys = generateKeyPairSync("rsa", { modulusLength: 2048 });
const issuer = oddCertificate({ name: "ca", extensions: [ext.authority()] });
const { signal } = new AbortController();
const host = "127.0.0.1";

test.each([
  { cause: "key usage lacks digitalSignature", extension: ext.usage(0x30), skipVerify: true },
  { cause: "must list serverAuth", extension: ext.purposes("any"), skipVerify: false },
])("$cause", async ({ cause, extension, skipVerify }) => {
  const { cert, key } = oddCertificate({ issuer, keys, extensions: [ext.names(host), extension] });
  const server = createServer({ cert, key });
  await new Promise<void>((resolve) => void server.listen(0, host, resolve));
  const { port } = server.address() as AddressInfo;
  const io = systemCheckIo({ tls: () => ({ ca: [issuer.cert] }) });
  const probe = { address: `${host}:${port}`, timeoutMs: 30_000, tls: { serverName: "", skipVerify } };
  const flat = { ...probe, tls: true, tlsServerName: "", tlsSkipVerify: skipVerify };
  const get = { method: "GET", headers: {} } as const;
  const http = {
    ...flat,
    ...get,
    url: `https://${probe.address}/`,
    body: "",
    followRedirects: false,
    outputBytesMax: 1,
  };
  const endpoint = { kind: "tcp", host, port, secure: true, authority: probe.address } as const;
  const cli = nodeTransports.open(endpoint, {
    authorities: [issuer.cert],
    certificate: undefined,
    key: undefined,
    serverName: undefined,
    verify: !skipVerify,
  });
  const errors = await Promise.all([
    io.http(http, signal).catch(messageOf),
    io.tcp(flat, signal).catch(messageOf),
    io.grpc({ ...probe, service: "" }, signal).catch(messageOf),
    io.h2ping(probe, signal).catch(messageOf),
    cli
      .send({ ...get, target: "/", body: undefined, signal })
      .catch((error: unknown) => renderExchangeFailure(endpoint, error as NetworkError)),
  ]);
  cli.close();
  server.close();
  expect<unknown>(errors).toEqual(errors.map(() => expect.stringContaining(cause)));
});
