import { beforeEach, describe, expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { ensureNode } from "../../state/testing/at-once.ts";
import { kvLock } from "../../state/kv/kv.ts";
import { sessionCreate } from "../../state/sessions/session.ts";
import { RpcError, type Rpc } from "../../wire/rpc/method.ts";
import { Node } from "../../wire/structs/catalog.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { Session } from "../../wire/sessions/structs.ts";
import type { App } from "../app.ts";
import { kvRoutes } from "./kv-routes.ts";
import { HttpWorld } from "../testing/world.ts";
import { testApp } from "../testing/app.ts";

const holder = "aaaaaaaa-0000-4000-8000-000000000001";
let server: Rpc;

function appOf(rpc: Rpc): App {
  return testApp({ routes: kvRoutes, context: { rpc } });
}

async function send(
  url: string,
  { method = "GET", body = "", rpc = server }: { method?: string; body?: string; rpc?: Rpc } = {},
): Promise<{ status: number; text: string; headers: Readonly<Record<string, string>> }> {
  const [path = "", search = ""] = url.split("?");
  const response = await appOf(rpc)({
    method,
    path,
    search,
    header: () => undefined,
    body: () => Promise.resolve(new TextEncoder().encode(body)),
    signal: new AbortController().signal,
    remoteAddress: "127.0.0.1",
  });
  const text = typeof response.body === "string" ? response.body : "";
  return { status: response.status, text, headers: response.headers };
}

beforeEach(async () => {
  const { store, rpc } = new HttpWorld();
  server = rpc;
  for (const [key, value] of [
    ["app/db/host", "pg"],
    ["app/db/port", "5432"],
    ["app/web", "pg"],
  ] as const) {
    await send(`/v1/kv/${key}`, { method: "PUT", body: value });
  }
  ensureNode(store, 10, Node.make({ Node: "n" }));
  sessionCreate(store, 11, Session.make({ ID: holder, Node: "n" }));
  kvLock(store, 12, DirEntry.make({ Key: utf8ByteString("app/leader"), Session: holder }));
  store.commit();
});

describe("a search below /v1/kv/", () => {
  test("returns keys without values, and the index for blocking queries", async () => {
    const { text, headers } = await send("/v1/kv/app/?match=db%20port");
    expect(JSON.parse(text)).toEqual([
      { Key: "app/db/port", Size: 4, Flags: 0, LockIndex: 0, CreateIndex: 2, ModifyIndex: 2 },
    ]);
    expect(headers["X-Consul-Index"]).toBe("12");
    expect(headers["X-Proconsul-Next"]).toBeUndefined();
  });

  test("returns key names with ?keys and full entries with ?recurse", async () => {
    expect((await send("/v1/kv/?match=PG&values&keys")).text).toBe('["app/db/host","app/web"]');
    expect(JSON.parse((await send("/v1/kv/?match=port&recurse")).text)).toMatchObject([
      { Key: "app/db/port", Value: "NTQzMg==" },
    ]);
    expect((await send("/v1/kv/?match=nothing")).text).toBe("[]");
  });

  test("lists one level under a prefix, in pages", async () => {
    const first = await send("/v1/kv/app/?summary&separator=/&limit=2");
    expect(JSON.parse(first.text)).toMatchObject([
      { Key: "app/db/", IsFolder: true },
      { Key: "app/leader", Session: holder },
    ]);
    expect([first.headers["X-Proconsul-Total-Count"], first.headers["X-Proconsul-Next"]]).toEqual([
      "3",
      "app%2Fleader",
    ]);
    const next = await send("/v1/kv/app/?summary&separator=/&limit=2&after=app%2Fleader");
    expect(JSON.parse(next.text)).toMatchObject([{ Key: "app/web", Size: 2 }]);
  });

  test("finds keys locked by sessions", async () => {
    expect((await send("/v1/kv/?locked&keys")).text).toBe('["app/leader"]');
    expect((await send("/v1/kv/other?locked&keys")).text).toBe("[]");
  });

  test("fails for a non-numeric limit and for servers without search support", async () => {
    expect((await send("/v1/kv/?match=a&limit=x")).status).toBe(400);
    const rpc = {
      call: () => Promise.reject(new RpcError("rpc: can't find method KVS.Find")),
    } as unknown as Rpc;
    const { status, text } = await send("/v1/kv/?match=a", { rpc });
    expect([status, text]).toEqual([
      501,
      "Searching requires Proconsul servers: the server that was queried is not one",
    ]);
  });
});
