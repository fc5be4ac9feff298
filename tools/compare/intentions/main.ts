/**
 * Tests intentions in a mixed cluster of one Proconsul and one Consul server:
 *
 *     npx bun tools/compare/intentions/main.ts --peer PROGRAM
 *
 * Each is the leader once, and both get the same requests and commands. All responses must match those of a Consul
 * leader. Both servers must hold the same state after each step, a restart and a snapshot restore. Exits 1 on a
 * difference.
 */
import { spawn } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { seededRng } from "../../../src/lib/rng.ts";
import { configKinds } from "../../../src/wire/structs/config/entry.ts";
import { randomChange } from "./random-entries.ts";
import { MixedServer } from "./servers.ts";
import { cleaning, steps, type Step } from "./steps.ts";

const { values: given } = parseArgs({
  options: { peer: { type: "string", default: "consul" }, seed: { type: "string", default: "1" } },
});
const seed = Number(given.seed);
const changes = 200;
const programs = {
  theirs: { name: "theirs", path: given.peer },
  ours: { name: "ours", path: join(import.meta.dirname, "../../../bin/proconsul") },
} as const;
type Side = keyof typeof programs;

let differences = 0;
function differ(what: string, ...texts: readonly string[]): void {
  differences += 1;
  console.log([what, ...texts.map((text) => `    ${text}`)].join("\n"));
}

interface Pair {
  readonly leader: MixedServer;
  readonly follower: MixedServer;
}

const hash = /("Hash": ?)"?[^",]*"?/gu;
/** Consul refuses to list a kind of a later version, so it holds no such entry. */
const unknownKind = /^invalid config entry kind: .*/u;
const held = ["/v1/connect/intentions?stale", ...configKinds.map((kind) => `/v1/config/${kind}?stale`)];

async function stateOf(server: MixedServer): Promise<string> {
  const responses = await Promise.all(held.map((path) => server.send("GET", path)));
  // The two implementations compute different hashes.
  return responses.map(({ text }) => text.replace(unknownKind, "[]").replaceAll(hash, "$1")).join("\n");
}

/** Waits until the follower's state equals the leader's. */
async function waitForSync(what: string, { leader, follower }: Pair): Promise<string> {
  let states: readonly string[] = [];
  const isSame = async (): Promise<boolean> => {
    states = await Promise.all([stateOf(leader), stateOf(follower)]);
    return states[0] === states[1];
  };
  const deadlineMs = performance.now() + 10_000;
  while (!(await isSame())) {
    if (performance.now() > deadlineMs) {
      differ(`${what}: the servers hold different things`, ...states);
      break;
    }
    await Bun.sleep(50);
  }
  return states[0] ?? "";
}

/** Removes per-run values and the error prefix of forwarded RPCs. */
function normalize(text: string): string {
  return text
    .replaceAll("rpc error making call: ", "")
    .replaceAll(/"(?:Created|Updated)At": ?"[^"]*"/gu, '"At":""')
    .replaceAll(/(Created At:).*/gu, "$1")
    .replaceAll(/"(Create|Modify)Index": ?\d+/gu, '"$1Index":0')
    .replaceAll(hash, "$1")
    .replaceAll(/[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/gu, "ID")
    .trimEnd();
}

/** Proconsul's CLI adds this line to a refusal of `intention create`. */
const ownAdvice = /^Add the source to .*\n/mu;

function run(path: string, args: readonly string[], server: MixedServer): Promise<string> {
  const env = { ...process.env, CONSUL_HTTP_ADDR: server.url };
  const child = spawn(path, args, { env, stdio: ["ignore", "pipe", "pipe"] });
  let output = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (piece: string) => (output += piece));
  }
  return new Promise((resolve) =>
    child.on("close", (code) => resolve(`${code}\n${output.replace(ownAdvice, "")}`)),
  );
}

/** Runs all steps against one server and returns the responses in order. */
async function play(
  taken: readonly Step[],
  {
    asked: request,
    shell,
    pair,
  }: { readonly asked: MixedServer; readonly shell: string; readonly pair: Pair },
): Promise<readonly string[]> {
  const roots = JSON.parse((await request.send("GET", "/v1/connect/ca/roots")).text) as {
    TrustDomain: string;
  };
  const known: Record<string, string> = { trust: roots.TrustDomain };
  const fill = (text: string): string =>
    text.replaceAll(/\{(ID|trust)\}/gu, (_, name: string) => known[name] ?? name);
  const responses: string[] = [];
  for (const step of taken) {
    const [method, ...rest] = step;
    if (method === "cli") responses.push(normalize(await run(shell, (rest as string[]).map(fill), request)));
    else {
      const [path = "", body] = rest as [string?, unknown?];
      const filled = body === undefined ? undefined : (JSON.parse(fill(JSON.stringify(body))) as unknown);
      const { status, text } = await request.send(method, fill(path), filled);
      if (method === "POST" && status === 200) known["ID"] ??= (JSON.parse(text) as { ID?: string }).ID ?? "";
      responses.push(normalize(`${status} ${text}`));
    }
    if (method !== "GET") await waitForSync(`${request.name}: ${textOf(step)}`, pair);
  }
  return responses;
}

const textOf = (step: Step): string =>
  step.map((one) => (typeof one === "string" ? one : JSON.stringify(one))).join(" ");

/** Verifies that the state survives snapshots from either implementation and a restart of both servers. */
async function checkPersistence(pair: Pair): Promise<void> {
  const { leader, follower } = pair;
  const shell = leader.path;
  await play(steps, { asked: leader, shell, pair });
  const before = await waitForSync("before the snapshots", pair);
  const compare = async (what: string): Promise<void> => {
    const after = await waitForSync(what, pair);
    if (after !== before) differ(`${what}: something is lost`, before, after);
    else console.log(`${what}: all is there`);
  };
  for (const request of [leader, follower]) {
    const archive = await request.snapshot();
    await play(cleaning, { asked: request, shell, pair });
    for (const restoring of [leader, follower]) {
      const { status, text } = await restoring.send("PUT", "/v1/snapshot", archive);
      if (status !== 200) differ(`${restoring.name} takes no snapshot of ${request.name}`, text);
      await compare(`snapshot of ${request.name}, restored by ${restoring.name}`);
    }
  }
  await Promise.all([leader.stop(), follower.stop()]);
  await Promise.all([leader.run(), follower.run(leader)]);
  await compare("after a restart of both");
}

/** Applies random config entry changes. Both servers must validate them identically. */
async function applyRandomChanges(pair: Pair): Promise<void> {
  const rng = seededRng(seed);
  let refused = 0;
  for (let count = 0; count < changes; count += 1) {
    const step = randomChange(rng);
    const [method, path, body] = step;
    const { status } = await pair.leader.send(method, path, body);
    if (status !== 200) refused += 1;
    await waitForSync(textOf(step), pair);
  }
  console.log(`${changes} changes of entries with --seed ${seed}, ${refused} refused`);
}

let expected: readonly string[] | undefined;
for (const [first, second] of [
  ["theirs", "ours"],
  ["ours", "theirs"],
] as const satisfies readonly (readonly [Side, Side])[]) {
  await using leader = await MixedServer.start(programs[first]);
  await using follower = await MixedServer.start(programs[second]);
  await leader.run();
  await follower.run(leader);
  await leader.until(
    "two servers",
    async () => (await leader.send("GET", "/v1/status/peers")).text.split(",").length === 2,
  );
  const pair = { leader, follower };
  await waitForSync("at the start", pair);
  for (const [request, shell] of [
    [leader, follower.path],
    [follower, leader.path],
  ] as const) {
    const responses = await play([...steps, ...cleaning], { asked: request, shell, pair });
    expected ??= responses;
    const where = `${first} leads, ${request.name} asked`;
    let differing = 0;
    for (const [at, step] of [...steps, ...cleaning].entries()) {
      if (responses[at] === expected[at]) continue;
      differing += 1;
      differ(`${where}: ${textOf(step)}`, `expected ${expected[at]}`, `got      ${responses[at]}`);
    }
    console.log(`${where}: ${responses.length} steps, ${differing} differ`);
  }
  await checkPersistence(pair);
  await applyRandomChanges(pair);
}
process.exitCode = differences > 0 ? 1 : 0;
