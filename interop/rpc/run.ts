/**
 * Calls a Proconsul server with Consul's RPC libraries (`main.go`): `bun interop/rpc/run.ts`.
 *
 * Needs Go, and the module proxy on the first run. Prints a notice and exits 0 if Go is missing.
 */
import { spawn, spawnSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Fsm } from "../../src/fsm/fsm.ts";
import { kvSnapshotPart } from "../../src/fsm/kv/commands.ts";
import { silentLog } from "../../src/lib/log.ts";
import { noMetrics } from "../../src/lib/metrics.ts";
import { RpcListener } from "../../src/rpc/rpc-server.ts";
import { systemArchiveTools } from "../../src/runtime/cli/archive-tools.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { kvEndpoints } from "../../src/server/kv/kv.ts";
import { Server } from "../../src/server/server.ts";
import { Snapshots } from "../../src/server/endpoints/snapshot.ts";
import { statusEndpoints } from "../../src/server/endpoints/status.ts";
import { InstantConsensus, testContext } from "../../src/server/testing/kit.ts";
import { StateStore } from "../../src/state/store/store.ts";
import { kvCommands } from "../../src/cli/commands/kv/registry.ts";

const folder = import.meta.dirname;
const program = join(mkdtempSync(join(tmpdir(), "proconsul-interop-")), "rpc");
const built = spawnSync("go", ["build", "-o", program, "."], { cwd: folder, stdio: "inherit" });
if (built.error !== undefined) {
  console.log("skipped: Go is not there");
  process.exit(0);
}
if (built.status !== 0) process.exit(1);

const store = new StateStore();
const consensus = new InstantConsensus(new Fsm(store, kvCommands, [kvSnapshotPart]));
const context = { ...testContext(store, consensus), clock: systemClock };
const listener = new RpcListener({
  service: new Server(context, [...kvEndpoints, ...statusEndpoints]),
  snapshots: new Snapshots({
    consensus,
    store,
    tools: systemArchiveTools,
    clock: systemClock,
    datacenter: "dc1",
  }),
  clock: systemClock,
  log: silentLog,
  metrics: noMetrics,
});
const { address } = await listener.listen(systemNet, { host: "127.0.0.1", port: 0 });
const client = spawn(program, [`${address.host}:${address.port}`], { stdio: "inherit" });
client.on("exit", (code) => process.exit(code ?? 1));
