/**
 * Differential test: writes the same random config entries to Proconsul and Consul, and compares their validation
 * results and discovery chains.
 *
 *     bun tools/compare/discovery-chains/main.ts --peer PROGRAM [--seed NUMBER] [--writes 300]
 *
 * Consul is nondeterministic in which of several errors it reports and in how it rounds the weights of nested
 * splitters. Exits 1 on any other difference.
 */
import { isDeepStrictEqual } from "node:util";
import * as fc from "fast-check";
import { startAgent } from "../../harness/agent-process.ts";
import { program } from "../../harness/program.ts";
import type { JsonObject } from "../../../src/wire/schema/codec.ts";
import { services, write, type Write } from "./entries.ts";

function option(name: string): string | undefined {
  const at = process.argv.indexOf(name);
  return at < 0 ? undefined : process.argv[at + 1];
}

/** Applies a write. Returns "written" or the rejection. */
async function send(agent: string, { entry, isGone }: Write): Promise<string> {
  const response = isGone
    ? await fetch(`${agent}/v1/config/${entry.Kind}/${entry.Name}`, { method: "DELETE" })
    : await fetch(`${agent}/v1/config`, { method: "PUT", body: JSON.stringify(entry) });
  const text = await response.text();
  return response.ok ? "written" : `refused: ${text.trim()}`;
}

const uuid = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gu;

/** JSON reviver that removes per-run differences: the trust domain and weight rounding. */
function comparable(key: string, value: unknown): unknown {
  if (typeof value === "string") return value.replaceAll(uuid, "");
  return key === "Weight" ? Math.round(Number(value) - 0.1) : value;
}

async function chainAt(agent: string, service: string): Promise<unknown> {
  const response = await fetch(`${agent}/v1/discovery-chain/${service}`);
  return JSON.parse(await response.text(), comparable);
}

const peer = option("--peer") ?? "consul";
const seed = Number(option("--seed") ?? Date.now() % 1_000_000);
const count = Number(option("--writes") ?? 300);
await using ours = await startAgent([program]);
await using theirs = await startAgent([peer]);
const agents = [ours.httpUrl, theirs.httpUrl] as const;
const proxyDefaults: JsonObject = { Kind: "proxy-defaults", Name: "global", Config: { protocol: "http" } };
const first = { entry: proxyDefaults as Write["entry"], isGone: false };
const all = [first, ...(await fc.sample(write, { numRuns: count, seed }))];
let chainCount = 0;
let refusedCount = 0;
for (const [at, one] of all.entries()) {
  const [subject = "", other = ""] = await Promise.all(agents.map((agent) => send(agent, one)));
  const what = `seed ${seed}, write ${at}: ${one.isGone ? "delete " : ""}${JSON.stringify(one.entry)}`;
  if ((subject === "written") !== (other === "written")) {
    console.log(`${what}\n    ours: ${subject}\n    theirs: ${other}`);
    process.exitCode = 1;
    break;
  }
  if (subject !== "written") refusedCount += 1;
  for (const service of services) {
    const [chain, wanted] = await Promise.all(agents.map((agent) => chainAt(agent, service)));
    chainCount += 1;
    if (isDeepStrictEqual(chain, wanted)) continue;
    console.log(`${what}\n    ours: ${JSON.stringify(chain)}\n    theirs: ${JSON.stringify(wanted)}`);
    process.exitCode = 1;
  }
  if (process.exitCode === 1) break;
}
console.log(`${all.length} writes, ${refusedCount} of them refused; ${chainCount} chains`);
