/** Property: a restart of an agent writes none of its unchanged services again, which would wake their watchers. */
import { expect, test } from "bun:test";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRng } from "../../src/lib/rng.ts";
import { until } from "../../src/runtime/testing/until.ts";
import type { JsonObject, JsonValue } from "../../src/wire/schema/codec.ts";
import { bodySchema, isObject, jsonText, Values } from "../../tools/compare/state/values.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";

const schema = bodySchema("PUT", "/v1/agent/service/register") ?? {};
const upstream = { DestinationName: "db", LocalBindPort: 9191, Config: { connect_timeout_ms: 1 } };
const proxy = { DestinationServiceName: "web", Upstreams: [upstream] };
const bases: readonly JsonObject[] = [
  { Name: "web", Port: 80, Tags: ["a"], Meta: { a: "b" } },
  { Name: "p", Kind: "connect-proxy", Port: 81, Proxy: proxy },
  {
    Name: "p",
    Kind: "connect-proxy",
    Port: 81,
    Proxy: { ...proxy, AccessLogs: { Enabled: true }, Config: { a: 1 } },
  },
  { Name: "p", Kind: "connect-proxy", Port: 81, Proxy: { ...proxy, Mode: "transparent" } },
  { Name: "gw", Kind: "mesh-gateway", Port: 82, Proxy: { Config: { a: [] } } },
];

/** Has one TTL check, since others would probe random addresses. A sidecar gets such checks by default. */
function randomService(values: Values, ID: string): JsonValue {
  let value: JsonValue = values.pick(bases);
  for (let count = values.rng.below(6); count > 0; count -= 1) value = values.mutated(value, schema);
  const given: Record<string, JsonValue> = isObject(value) ? value : {};
  const { Checks: _, Connect: connect, ...rest } = given;
  if (isObject(rest["Proxy"]) && values.rng.chance(2, 3)) {
    const local = { ...rest["Proxy"], Config: values.of({ additionalProperties: {} }) };
    rest["Proxy"] = values.mutated(local, { $ref: "ConnectProxyConfig" });
  }
  return {
    ...rest,
    ID,
    Check: { TTL: "1h" },
    Connect: { Native: isObject(connect) && connect["Native"] === true },
  };
}

async function put({ httpUrl }: AgentProcess, path: string, body: JsonValue): Promise<boolean> {
  return (await fetch(`${httpUrl}/v1/${path}`, { method: "PUT", body: jsonText(body) })).ok;
}

/** Returns the JSON of each catalog row, after a full sync and the arrival of all defaults. */
async function settledRows(agent: AgentProcess, marker: string): Promise<readonly string[]> {
  const read = async (): Promise<readonly { readonly ID: string }[]> =>
    ((await (await fetch(`${agent.httpUrl}/v1/catalog/node-services/n1`)).json()) as { Services?: [] } | null)
      ?.Services ?? [];
  // A proxy's registration waits for its defaults, which are fetched after those of the others, and for a sync.
  await put(agent, "agent/service/register", {
    ...bases[1],
    ID: marker,
    Proxy: { DestinationServiceName: marker },
  });
  let last = "";
  await until("the catalog has settled", async () => {
    const rows = await read();
    const before = last;
    last = JSON.stringify(rows);
    return before === last && rows.some(({ ID }) => ID === marker);
  });
  return (await read()).filter(({ ID }) => ID.startsWith("s-")).map((row) => JSON.stringify(row));
}

test("any registered service keeps its catalog row, with its index, through a restart", async () => {
  const dataDir = mkdtempSync(join(tmpdir(), "unchanged-"));
  const values = new Values(seededRng(1));
  let agent = await startAgent(undefined, { dataDir });
  try {
    const Config = { protocol: "http" };
    expect(await put(agent, "config", { Kind: "service-defaults", Name: "db", Protocol: "grpc" })).toBe(true);
    for (const round of ["without", "with"]) {
      if (round === "with")
        expect(await put(agent, "config", { Kind: "proxy-defaults", Name: "global", Config })).toBe(true);
      await Promise.all(
        Array.from({ length: 90 }, (_, at) =>
          put(agent, "agent/service/register", randomService(values, `s-${round}-${at}`)),
        ),
      );
      const before = await settledRows(agent, `before-${round}`);
      expect(before.length).toBeGreaterThan(40);
      await agent.end("SIGTERM");
      await agent[Symbol.asyncDispose]();
      agent = await startAgent(undefined, { dataDir, httpPort: Number(new URL(agent.httpUrl).port) });
      // The update of a check sends its service along.
      const ids = before.map((row) => (JSON.parse(row) as { ID: string }).ID);
      await Promise.all(ids.map((id) => put(agent, `agent/check/pass/service:${id}?note=${round}`, null)));
      const after = await settledRows(agent, `after-${round}`);
      expect(before.filter((row) => !after.includes(row))).toEqual([]);
    }
  } finally {
    await agent[Symbol.asyncDispose]();
    rmSync(dataDir, { recursive: true, force: true });
  }
}, 180_000);
