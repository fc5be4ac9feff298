import { expect, test } from "bun:test";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { readEnvoySchema } from "../../src/runtime/envoy/schema.ts";
import { have } from "../harness/needs.ts";

const isInstalled = existsSync(join(import.meta.dirname, "node_modules/protobufjs"));

test.if(
  have("the .proto files of Envoy", isInstalled ? undefined : "`npm ci --prefix tools/envoy` gets them"),
)(
  "the embedded schema matches the .proto files (`npm run envoy-schema` regenerates it)",
  async () => {
    const { envoySchema } = await import("./schema.ts");
    expect(Buffer.compare(await readEnvoySchema(), envoySchema())).toBe(0);
  },
  60_000,
);
