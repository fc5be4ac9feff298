import { describe, expect, test } from "bun:test";
import * as fc from "fast-check";
import { parseAddress, renderAddress, type Route } from "./address.ts";

/** Normalizes a path as a browser does. */
const throughBrowser = (path: string): string =>
  new URL(`http://agent/ui/${path}`).pathname.slice("/ui/".length);

describe("URLs", () => {
  test.each<[string, Route]>([
    ["dc1/services", { page: "services" }],
    ["dc1/services/web/instances", { page: "serviceTab", service: "web", tab: "instances" }],
    [
      "dc1/services/web/instances/n1/web-1/health-checks",
      { page: "instanceTab", service: "web", node: "n1", id: "web-1", tab: "health-checks" },
    ],
    ["dc1/kv", { page: "folder", prefix: "" }],
    ["dc1/kv/app/", { page: "folder", prefix: "app/" }],
    ["dc1/kv/app/color/edit", { page: "key", key: "app/color" }],
    ["dc1/kv/create", { page: "newKey", prefix: "" }],
    ["dc1/kv/app//create", { page: "newKey", prefix: "app/" }],
    ["dc1/kv/a/edit/edit", { page: "key", key: "a/edit" }],
    ["dc1/kv/create/edit", { page: "key", key: "create" }],
    ["dc1/overview/server-status", { page: "servers" }],
  ])("%s", (path, route) => {
    expect(parseAddress(path)).toEqual({ datacenter: "dc1", route });
    expect(renderAddress({ datacenter: "dc1", route })).toBe(path);
  });

  test("of the OIDC callback have no datacenter", () => {
    const end = { datacenter: "", route: { page: "loginEnd" } } as const;
    expect(parseAddress("oidc/callback")).toEqual(end);
    expect(renderAddress({ ...end, datacenter: "dc1" })).toBe("oidc/callback");
  });

  test("of unknown pages keep their path", () => {
    expect(parseAddress("dc1/no/such").route).toEqual({ page: "unknown", path: "no/such" });
    expect(parseAddress("").route).toEqual({ page: "overview" });
  });

  test("typed by hand are parsed leniently", () => {
    expect(parseAddress("dc1/kv/100%/edit").route).toEqual({ page: "key", key: "100%" });
    expect(parseAddress("dc1/kv/app").route).toEqual({ page: "folder", prefix: "app/" });
    expect(parseAddress("dc1/services/").route).toEqual({ page: "services" });
  });

  const name = fc.oneof(
    fc.string({ minLength: 1, unit: "grapheme" }),
    fc.constantFrom("..", ".", "~..", "a/b", "?#%", "%2F", "edit", "create", "a b", "💡", "<b>"),
  );
  const wellFormed = name.filter((text) => text.isWellFormed());

  test("round-trip any name through browser normalization", async () => {
    await fc.assert(
      fc.property(wellFormed, wellFormed, wellFormed, (service, node, id) => {
        const route: Route = { page: "instanceTab", service, node, id, tab: "metadata" };
        const address = { datacenter: "dc1", route };
        expect(parseAddress(throughBrowser(renderAddress(address)))).toEqual(address);
      }),
    );
  });

  test("round-trip any key and folder through browser normalization", async () => {
    const key = fc.array(wellFormed, { minLength: 1 }).map((parts) => parts.join("/"));
    await fc.assert(
      fc.property(key, (path) => {
        const routes: readonly Route[] = [
          { page: "key", key: path },
          { page: "folder", prefix: `${path}/` },
          { page: "newKey", prefix: `${path}/` },
        ];
        for (const route of routes) {
          const address = { datacenter: "dc1", route };
          expect(parseAddress(throughBrowser(renderAddress(address)))).toEqual(address);
        }
      }),
    );
  });
});
