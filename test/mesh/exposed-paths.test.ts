/** An exposed path of a stored entry that writes would refuse, as a real Envoy serves it. */
import { expect, test } from "bun:test";
import { until } from "../../src/runtime/testing/until.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { Mesh } from "../../tools/harness/mesh.ts";

const envoy = haveEnvoy();

test.skipIf(envoy === undefined)(
  "a path with the protocol tcp does not expose the whole port",
  async () => {
    using app = Bun.serve({ hostname: "127.0.0.1", port: 0, fetch: () => new Response("served") });
    const port = await freePortRun(1);
    const path = `path = "/metrics" protocol = "tcp" local_path_port = ${app.port} listener_port = ${port}`;
    const entry = `kind = "service-defaults" name = "db" expose { paths = [{ ${path} }] }`;
    await using mesh = new Mesh([envoy ?? ""], [`-hcl=config_entries { bootstrap { ${entry} } }`]);
    await mesh.startAgent();
    await mesh.add({ name: "db" });

    const statusOf = (target: string): Promise<number> =>
      fetch(`http://127.0.0.1:${port}${target}`).then(
        ({ status }) => status,
        () => 0,
      );
    await until("the exposed path", async () => (await statusOf("/metrics")) === 200);
    expect(await statusOf("/accounts")).toBe(404);
  },
  120_000,
);
