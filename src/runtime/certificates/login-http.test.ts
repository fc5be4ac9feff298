/** Tests proxies, limits and failures of the auth methods' HTTP client, against local stub servers. */
import { expect, test } from "bun:test";
import { rejection } from "../../lib/testing/rejection.ts";
import { createLoginHttp } from "./login-http.ts";

const get = (url: string) => ({ method: "GET", url, headers: {}, body: "" });

test("uses the environment's proxy and does not follow redirects", async () => {
  const requests: string[] = [];
  using proxy = disposable(
    Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: ({ url }) => {
        requests.push(url);
        return new Response("gone", { status: 302, headers: { Location: "http://other.test/" } });
      },
    }),
  );
  const http = createLoginHttp({ HTTP_PROXY: proxy.url });
  expect(await http(get("http://id.test/keys"), "")).toMatchObject({ status: 302, body: "gone" });
  expect(requests).toEqual(["http://id.test/keys"]);
});

test("aborts an endless response", async () => {
  const piece = new Uint8Array(1024 * 1024);
  using endless = disposable(
    Bun.serve({
      port: 0,
      hostname: "127.0.0.1",
      fetch: () => new Response(new ReadableStream({ pull: (controller) => controller.enqueue(piece) })),
    }),
  );
  expect(await rejection(createLoginHttp({})(get(endless.url), ""))).toThrow("the response is too large");
});

test("reports the reason for a failure", async () => {
  const http = createLoginHttp({});
  const server = Bun.serve({ port: 0, hostname: "127.0.0.1", fetch: () => new Response("") });
  const { port } = server;
  await server.stop(true);
  expect(await rejection(http(get(`http://127.0.0.1:${port}/`), ""))).toThrow(
    `dial tcp 127.0.0.1:${port}: connect: connection refused`,
  );
  for (const url of ["", "x", "file:///etc/passwd", "http://"]) {
    expect(await rejection(http(get(url), ""))).toThrow("invalid address");
  }
});

function disposable(server: ReturnType<typeof Bun.serve>): Disposable & { readonly url: string } {
  return { url: `http://127.0.0.1:${server.port}`, [Symbol.dispose]: () => void server.stop(true) };
}
