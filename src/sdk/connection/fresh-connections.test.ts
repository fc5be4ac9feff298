import { expect, spyOn, test } from "bun:test";
import { Consul } from "../consul.ts";
import { denoWarning, FreshConnections } from "./fresh-connections.ts";

test("only a Deno before 2.9.6 gets a warning", () => {
  const versions = ["1.46.3", "2.8.0", "2.9.6", "2.10.0", "3.0.0", undefined];
  expect(versions.filter((one) => denoWarning(one) !== undefined)).toEqual(["1.46.3", "2.8.0"]);
});

test("an old Deno gets one warning, also with a custom fetch", async () => {
  using warn = spyOn(console, "warn").mockReturnValue();
  using _ = { [Symbol.dispose]: () => void Reflect.deleteProperty(globalThis, "Deno") };
  Reflect.set(globalThis, "Deno", { version: { deno: "2.8.0" } });
  const { kv } = new Consul({ fetch: () => Promise.resolve(Response.json(true)) });
  await kv.put("a", "1");
  await kv.put("a", "2");
  expect<unknown>(warn.mock.calls).toEqual([[denoWarning("2.8.0")]]);
});

test("on Bun, a write reuses no connection", () => {
  expect(new FreshConnections().apply({ method: "PUT" })).toEqual({ method: "PUT", keepalive: false });
});
