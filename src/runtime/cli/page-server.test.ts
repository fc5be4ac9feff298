import { expect, test } from "bun:test";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { servePages } from "./page-server.ts";

const here = { host: "127.0.0.1", port: 0 };

test("delivers a requested page even if the command exits immediately", async () => {
  const request = Promise.withResolvers<string>();
  const server = await servePages(here, async ({ target }) => {
    request.resolve(target);
    return { status: 200, body: "<p>done" };
  });
  const reply = fetch(`http://127.0.0.1:${server.port}/oidc/callback?code=a%20b`);
  expect(await request.promise).toBe("/oidc/callback?code=a%20b");
  await server[Symbol.asyncDispose]();
  const { status, headers } = await reply;
  expect({ status, type: headers.get("content-type"), body: await (await reply).text() }).toEqual({
    status: 200,
    type: "text/html; charset=utf-8",
    body: "<p>done",
  });
  const later = await fetch(`http://127.0.0.1:${server.port}/`).catch((error: unknown) => error);
  expect(later).toBeInstanceOf(Error);
});

test("reports an address in use with Go's message", async () => {
  await using first = await servePages(here, async () => ({ status: 200, body: "" }));
  const at = { ...here, port: first.port };
  const failure = await servePages(at, async () => ({ status: 200, body: "" })).catch(
    (error: unknown) => error,
  );
  expect(failure).toBeInstanceOf(NetworkError);
  expect(String(failure)).toContain(`listen tcp 127.0.0.1:${at.port}: bind: address already in use`);
});
