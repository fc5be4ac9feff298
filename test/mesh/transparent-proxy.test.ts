/** Transparent proxy: iptables rules redirect an unmodified program's connections through its sidecar. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { run } from "../../tools/harness/programs.ts";
import { namespacesMissing } from "../../tools/harness/test-network.ts";

const missing = namespacesMissing();
if (missing !== undefined) console.warn(`skipped: transparent proxies: ${missing}`);
const hasTools =
  missing === undefined && [haveProgram("iptables", ["-V"]), haveProgram("curl", ["-V"])].every(Boolean);
const envoy = hasTools ? haveEnvoy() : undefined;

test.skipIf(envoy === undefined)(
  "local services, peered services and external addresses are reached through the mesh",
  async () => {
    const script = join(import.meta.dirname, "../support/transparent-mesh.ts");
    const output = await run("unshare", ["--net", "--mount", process.execPath, script, envoy ?? ""]);
    const greeting = (id: string): string => JSON.stringify({ id, caller: "" });
    expect(JSON.parse(output)).toEqual({
      service: greeting("db"),
      far: "from outside",
      beyond: greeting("shop"),
      namesake: greeting("db-a"),
    });
  },
  300_000,
);
