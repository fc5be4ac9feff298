/** A flag that contradicts a command's input file is followed or refused. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { startAgent, type TestAgent } from "../../src/sdk/testing.ts";
import { program } from "../../tools/harness/program.ts";

const folder = mkdtempSync(join(tmpdir(), "file-flags-"));
let agent: TestAgent;
beforeAll(async () => {
  agent = await startAgent({ program });
  for (const name of ["prod", "staging"]) await run(`namespace create -name=${name}`);
}, 180_000);
afterAll(async () => {
  rmSync(folder, { recursive: true });
  await agent[Symbol.asyncDispose]();
});

/** Returns the exit code and all output. */
async function run(line: string, input: unknown = {}, namespace = ""): Promise<string> {
  writeFileSync(join(folder, "in.json"), JSON.stringify(input));
  const env = { ...process.env, CONSUL_HTTP_ADDR: agent.address, CONSUL_NAMESPACE: namespace };
  const child = Bun.spawn([program, ...line.split(" ")], { cwd: folder, env, stderr: "pipe" });
  const output = await Promise.all([child.stdout, child.stderr].map((one) => new Response(one).text()));
  return `${await child.exited} ${output.join("").trim()}`;
}

const key = { key: "db", value: btoa("v"), namespace: "prod" };
const entry = { Kind: "service-defaults", Name: "web", Namespace: "prod" };
const service = { service: { name: "web", namespace: "prod" } };
const intention = { SourceName: "a", DestinationName: "b", DestinationNS: "prod", Action: "allow" };

test("an export is imported into the namespace of the flag", async () => {
  const keys = Array.from({ length: 20 }, (_, at) => ({ ...key, key: `k${at}` }));
  expect(await run("kv import -namespace=staging @in.json", keys)).toStartWith("0 ");
  expect(await run("kv get -namespace=staging k19")).toBe("0 v");
  expect(await run("kv get -namespace=prod k19")).toStartWith("1 ");
}, 180_000);

test.each<[string, unknown]>([
  ["kv import -namespace=staging @in.json", [key, { ...key, namespace: "staging" }]],
  ["config write -namespace=staging in.json", entry],
  ["config delete -namespace=default -filename=in.json", entry],
  ["services register -namespace=staging in.json", service],
  ["services deregister -namespace=staging in.json", service],
  ["services register -id=x in.json", { services: [{ name: "a" }, { name: "b" }] }],
  ["intention create -namespace=staging -file in.json", intention],
  ["intention create -deny -file in.json", intention],
])(
  "%s is refused",
  async (line, input) => {
    expect(await run(line, input)).toMatch(/^1 Error: -\S+ contradicts the input/u);
  },
  180_000,
);

test.each<[string, unknown]>([
  ["kv import @in.json", [key]],
  ["config write in.json", entry],
])(
  "%s is refused under another CONSUL_NAMESPACE",
  async (line, input) => {
    expect(await run(line, input, "staging")).toStartWith(
      "1 Error: CONSUL_NAMESPACE=staging contradicts the input",
    );
    for (const name of ["PROD", "*"]) expect(await run(line, input, name)).toStartWith("0 ");
  },
  180_000,
);

test("a whole restore is refused under CONSUL_NAMESPACE", async () => {
  await run("snapshot save all.snap");
  expect(await run("snapshot restore all.snap", {}, "staging")).toMatch(
    /^1 CONSUL_NAMESPACE=staging .* Nothing was restored/u,
  );
  expect(await run("snapshot restore -kind=kv -yes all.snap", {}, "staging")).toStartWith("0 ");
  expect(await run("snapshot restore all.snap", {}, "default")).toStartWith("0 Restored");
}, 180_000);

test("a file deletes the entry that it wrote, in its own namespace", async () => {
  expect(await run("config write -namespace=PROD in.json", entry)).toStartWith("0 ");
  await run("config delete -filename=in.json", entry);
  expect(await run("config list -namespace=prod -kind=service-defaults")).toBe("0 ");
}, 180_000);

test("the namespace of an export is the service's", async () => {
  for (const name of ["prod", "staging"])
    expect(await run(`services export -name=cart -namespace=${name} -consumer-peers=east`)).toStartWith("0 ");
  const { Services } = JSON.parse((await run("config read -kind=exported-services -name=default")).slice(2));
  expect(Services).toMatchObject([
    { Name: "cart", Namespace: "prod" },
    { Name: "cart", Namespace: "staging" },
  ]);
}, 180_000);

test("creating a namespace again shows what that replaces", async () => {
  expect(await run("namespace create -name=prod -description=new")).toMatch(/existed.*\n\+ +new/su);
}, 180_000);
