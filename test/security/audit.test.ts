/** The audit log of a running agent. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { GrpcClient, GrpcStatusError } from "../support/grpc-client.ts";

const folder = mkdtempSync(join(tmpdir(), "audit-"));
const secret = "3f2b7a1c-0000-4000-8000-00000000beef";
let agent: AgentProcess;

beforeAll(async () => {
  const path = (name: string): string => JSON.stringify(join(folder, name));
  const config = join(folder, "audit.hcl");
  writeFileSync(
    config,
    `audit {
      enabled = true
      sink "all"    { path = ${path("all.json")} }
      sink "writes" { path = ${path("sure/writes.json")}, methods = ["PUT"], delivery_guarantee = "enforced" }
    }`,
  );
  agent = await startAgent(undefined, { extra: [`-config-file=${config}`] });
}, 120_000);
afterAll(async () => {
  await agent[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

interface Payload {
  readonly type: string;
  readonly stage: string;
  readonly request: { readonly operation: string; readonly endpoint: string; readonly query?: string };
  readonly response?: { readonly status: string; readonly error?: string };
}

/** Returns a file's audit payloads for `endpoint` once the request has completed. */
async function payloads(file: string, endpoint: string): Promise<readonly Payload[]> {
  for (;;) {
    const lines = readFileSync(join(folder, file), "utf8").split("\n");
    const found = lines
      .filter((line) => line.includes(endpoint))
      .map((line) => (JSON.parse(line) as { readonly payload: Payload }).payload);
    if (found.some(({ stage }) => stage === "OperationComplete")) return found;
    await Bun.sleep(20);
  }
}

test("HTTP and gRPC requests are audited without their tokens", async () => {
  const headers = { "X-Consul-Token": secret };
  await fetch(`${agent.httpUrl}/v1/kv/one?token=${secret}&flags=x`, {
    method: "PUT",
    headers,
    body: "secret",
  });
  expect(await payloads("all.json", "/v1/kv/one")).toMatchObject([
    { type: "HTTPEvent", stage: "OperationStart", request: { query: "token=<hidden>&flags=x" } },
    { stage: "OperationComplete", response: { status: "500" } },
  ]);
  expect((await payloads("sure/writes.json", "/v1/kv/one")).length).toBe(2);
  await fetch(`${agent.httpUrl}/v1/acl/token/${secret}`, { headers });
  await payloads("all.json", "/v1/acl/token/3f2b7a1c<hidden>");

  using client = new GrpcClient(agent.grpcPort);
  const call = client.call("/no.Service/Nothing").catch((error: unknown) => error);
  expect(await call).toBeInstanceOf(GrpcStatusError);
  expect(await payloads("all.json", "/no.Service/Nothing")).toMatchObject([
    { type: "GRPCEvent", stage: "OperationStart", request: { operation: "Nothing" } },
    { response: { status: "UNIMPLEMENTED", error: "unknown service no.Service" } },
  ]);
  for (const file of ["all.json", "sure/writes.json"])
    expect(readFileSync(join(folder, file), "utf8")).not.toContain(secret);
});

test("an unavailable enforced sink rejects only the requests that it would record", async () => {
  const send = async (method: string): Promise<readonly [number, string]> => {
    const response = await fetch(`${agent.httpUrl}/v1/kv/two`, { method });
    return [response.status, (await response.text()).trim()];
  };
  renameSync(join(folder, "sure"), join(folder, "away"));
  writeFileSync(join(folder, "sure"), "in the way");
  const [status, text] = await send("PUT");
  expect([status, text.split(": ")[0]]).toEqual([503, "the audit log cannot be written"]);
  expect((await send("GET"))[0]).toBe(404);
  rmSync(join(folder, "sure"));
  renameSync(join(folder, "away"), join(folder, "sure"));
  expect(await send("PUT")).toEqual([200, "true"]);
});
