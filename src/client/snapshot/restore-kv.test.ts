import { expect, test } from "bun:test";
import { utf8ByteString } from "../../lib/bytes/byte-string.ts";
import { DirEntry } from "../../wire/kv/structs.ts";
import { MsgpackWriter } from "../../wire/msgpack/writer.ts";
import { HttpClient, replay } from "../http/http-client.ts";
import { testSettings } from "../testing/fake-agent.ts";
import { itemsOf } from "./items.ts";
import { planKvRestore } from "./restore-kv.ts";

/** Responds like a Consul agent without keys. */
const client = new HttpClient(
  {
    send: () =>
      Promise.resolve({
        status: 404,
        header: (name) => (name === "x-consul-index" ? "1" : undefined),
        body: replay([]),
      }),
    close: () => undefined,
  },
  testSettings,
);

function planWith(ExpiresAt: number): ReturnType<typeof planKvRestore> {
  const writer = new MsgpackWriter();
  DirEntry.encode(writer, DirEntry.make({ Key: utf8ByteString("a"), ExpiresAt }));
  const options = { client, prefixes: [""], prune: false, includeLocked: false, wallMs: () => 0 };
  return planKvRestore(itemsOf([{ type: 2, value: writer.take() }]), options);
}

test("a Consul agent restores only permanent keys", async () => {
  expect((await planWith(0)).steps).toMatchObject([{ key: "a", action: "create" }]);
  expect(await planWith(60_000).catch(String)).toContain("a Consul agent would ignore the TTLs");
});
