/**
 * Calls a Proconsul server with Consul's RPC libraries (`main.go`): `bun interop/rpc/run.ts`.
 *
 * Needs Go, and the module proxy on the first run.
 */
import { startAgent } from "../../tools/harness/agent-process.ts";
import { run } from "../../tools/harness/programs.ts";

await using agent = await startAgent();
const leader = await (await fetch(`${agent.httpUrl}/v1/status/leader`)).json();
console.log(await run("go", ["run", "-C", import.meta.dirname, ".", String(leader)]));
