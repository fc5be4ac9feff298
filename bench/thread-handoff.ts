/**
 * Compares the main thread's time for encoding a value with its time for passing the value to a thread.
 *
 *     npx bun bench/thread-handoff.ts
 *
 * Another thread can encode only what it is sent, so offloading pays only if sending is the cheaper of the two.
 */
import { Worker } from "node:worker_threads";
import { utf8ByteString } from "../src/lib/bytes/byte-string.ts";
import { NodeService } from "../src/wire/definitions/service.ts";
import { encodeMsgpack, type Codec } from "../src/wire/schema/codec.ts";
import { list } from "../src/wire/schema/collections.ts";
import { DirEntry } from "../src/wire/kv/structs.ts";

const thread = new Worker('require("node:worker_threads").parentPort.on("message", () => {})', {
  eval: true,
});
const roundMs = 50;

/** Returns the microseconds per call in the best round. */
async function micros(run: () => unknown): Promise<string> {
  let best = Infinity;
  for (let round = 0; round < 15; round += 1) {
    const startMs = performance.now();
    let count = 0;
    for (; performance.now() - startMs < roundMs; count += 1) run();
    best = Math.min(best, ((performance.now() - startMs) * 1_000) / count);
    // Lets the thread catch up.
    await Bun.sleep(roundMs);
  }
  return best.toFixed(0);
}

async function printRow<T>(name: string, codec: Codec<T>, value: T): Promise<void> {
  const json = await micros(() => Buffer.from(codec.json(value)));
  const msgpack = await micros(() => encodeMsgpack(codec, value));
  console.log(`| ${name} | ${json} | ${msgpack} | ${await micros(() => thread.postMessage(value))} |`);
}

function keys(count: number, valueBytes: number): readonly DirEntry[] {
  return Array.from({ length: count }, (_, at) =>
    DirEntry.make({
      Key: utf8ByteString(`bench/${at}`),
      Value: new Uint8Array(valueBytes),
      CreateIndex: at,
      ModifyIndex: at,
    }),
  );
}

const services = Array.from({ length: 100 }, (_, at) =>
  NodeService.make({ ID: `web-${at}`, Service: "web", Tags: ["v1"], Port: 8_000 + at }),
);
console.log("| value | to JSON, µs | to MessagePack, µs | to a thread, µs |\n|---|---|---|---|");
await printRow("100 keys of 16 bytes", list(DirEntry), keys(100, 16));
await printRow("100 services", list(NodeService), services);
await printRow("one key of 512 KiB", list(DirEntry), keys(1, 512 * 1024));
process.exit(0);
