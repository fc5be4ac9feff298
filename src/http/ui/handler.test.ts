import { describe, expect, test } from "bun:test";
import type { UiPageConfig } from "../../domain/ui/page-config.ts";
import type { HttpRequest, HttpResponse } from "../types.ts";
import { createUiHandler } from "./handler.ts";
import type { UiFiles } from "./files.ts";
import { builtInSite } from "./own-site.ts";

const config: UiPageConfig = {
  contentPath: "/tools/ui/",
  datacenter: 'dc"1',
  primaryDatacenter: "dc1",
  aclsEnabled: false,
  version: "1.2.3",
  metrics: { hasProxy: false },
  dashboardUrlTemplates: { service: "https://charts/?a=</head>&b={{Service.Name}}" },
};

const texts: Readonly<Record<string, string>> = {
  "index.html": '<head><script src="./main-a1b2c3d4.js"></script></head><body>./here</body>',
  "main-a1b2c3d4.js": "run()",
  "note.txt": "hello",
};

const files: UiFiles = {
  find: (name) => {
    const text = texts[name];
    if (text === undefined) return Promise.resolve(undefined);
    return Promise.resolve({
      version: `v-${name}`,
      read: ([packing]) =>
        Promise.resolve({
          body: packing === undefined ? text : `${packing}:${text}`,
          ...(packing === undefined ? {} : { packing }),
        }),
      text: () => Promise.resolve(text),
    });
  },
};

const handler = createUiHandler(
  "/tools/ui/",
  builtInSite(files, () => config),
);

function send(
  url: string,
  headers: Readonly<Record<string, string>> = {},
  { method = "GET", at = handler } = {},
): Promise<HttpResponse> {
  const [path = "", search = ""] = url.split("?");
  const request: HttpRequest = {
    method,
    path,
    search,
    header: (name) => headers[name],
    body: () => Promise.resolve(new Uint8Array()),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  };
  return at.handle(request);
}

function textOf({ body }: HttpResponse): string {
  if (typeof body === "string") return body;
  return body instanceof Uint8Array ? new TextDecoder().decode(body) : "a stream";
}

test.each([
  ["/tools/ui/", true],
  ["/tools/ui/dc1/services", true],
  ["/tools/ui", true],
  ["/robots.txt", true],
  ["/tools/uix", false],
  ["/ui/", false],
  ["/v1/kv/a", false],
])("covers %s: %s", (path, isCovered) => {
  expect(handler.covers(path)).toBe(isCovered);
});

test("a UI at the root does not shadow the API", async () => {
  const atRoot = createUiHandler(
    "/",
    builtInSite(files, () => ({ ...config, contentPath: "/" })),
  );
  const paths = [
    "/",
    "/dc1/services",
    "/main-a1b2c3d4.js",
    "/v1/kv/a",
    "/v1",
    "/debug/pprof/",
    "/api/multicluster/v2",
  ];
  expect(paths.filter((path) => atRoot.covers(path))).toEqual(paths.slice(0, 3));
  expect(textOf(await send("/", {}, { at: atRoot }))).toContain('<script src="/main-a1b2c3d4.js">');
});

describe("the page", () => {
  test.each([
    "/tools/ui/",
    "/tools/ui/dc1/kv/a%2Fb.js//create",
    "/tools/ui/dc1/services/we%3Fb/%F0%9F%91%A9%E2%80%8D%F0%9F%92%BB?filter=a;b=%",
    "/tools/ui/dc1/kv/../%FF",
  ])("is served at %s", async (url) => {
    const response = await send(url);
    expect(response).toMatchObject({
      status: 200,
      headers: {
        "Content-Type": "text/html; charset=utf-8",
        "Cache-Control": "no-cache",
        "X-Content-Type-Options": "nosniff",
      },
    });
    expect(textOf(response)).toContain('<script src="/tools/ui/main-a1b2c3d4.js">');
    expect(textOf(response)).toContain("./here");
  });

  test("embeds the agent's settings", async () => {
    const content = /<meta name="proconsul-config" content="([^"]*)"><\/head>/u.exec(
      textOf(await send("/tools/ui/")),
    )?.[1];
    const names: Readonly<Record<string, string>> = { quot: '"', lt: "<", gt: ">", amp: "&" };
    const json = content?.replace(/&(\w+);/gu, (_, name: string) => names[name] ?? "");
    expect(JSON.parse(json ?? "")).toEqual(config);
  });

  test("returns 304 for a matching ETag", async () => {
    const { Etag: tag = "" } = (await send("/tools/ui/")).headers;
    expect(await send("/tools/ui/dc1/nodes", { "if-none-match": `"x", ${tag}` })).toMatchObject({
      status: 304,
      headers: { Etag: tag },
      body: "",
    });
    expect((await send("/tools/ui/", { "if-none-match": '"x"' })).status).toBe(200);
  });
});

describe("files", () => {
  test.each([
    { accepts: "gzip, deflate, br", packing: "br", text: "br:run()" },
    { accepts: "gzip;q=1.0, br;q=0", packing: "gzip", text: "gzip:run()" },
    { accepts: "identity", packing: undefined, text: "run()" },
  ])("honor Accept-Encoding: $accepts", async ({ accepts, packing, text }) => {
    const response = await send("/tools/ui/main-a1b2c3d4.js", { "accept-encoding": accepts });
    expect(response.headers["Content-Encoding"]).toBe(packing as string);
    expect(response.headers["Cache-Control"]).toBe("public, max-age=31536000, immutable");
    expect(response.headers["Content-Type"]).toBe("text/javascript; charset=utf-8");
    expect(textOf(response)).toBe(text);
  });

  test("without a hash in the name are revalidated", async () => {
    expect((await send("/tools/ui/note.txt")).headers).toMatchObject({
      "Cache-Control": "no-cache",
      Etag: 'W/"v-note.txt"',
    });
  });

  test("return 404 if missing, not the page", async () => {
    expect((await send("/tools/ui/main-00000000.js")).status).toBe(404);
  });
});

test.each([
  { url: "/tools/ui?a=b", status: 301, location: "/tools/ui/?a=b" },
  { url: "/tools/ui/index.html", status: 301, location: "/tools/ui/" },
])("$url redirects to the page", async ({ url, status, location }) => {
  expect(await send(url)).toMatchObject({ status, headers: { Location: location } });
});

test("only reads are allowed, and every response has the CSP header", async () => {
  const refused = await send("/tools/ui/", {}, { method: "POST" });
  expect(refused).toMatchObject({
    status: 405,
    headers: { Allow: "OPTIONS,GET,HEAD" },
    body: "method POST not allowed",
  });
  for (const response of [
    refused,
    await send("/tools/ui"),
    await send("/robots.txt"),
    await send("/tools/ui/x.js"),
  ]) {
    expect(response.headers["Content-Security-Policy"]).toContain("default-src 'none'; script-src 'self'");
  }
});
