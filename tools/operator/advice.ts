/** The operator's reactions to what the program prints. A failure without advice that works ends the run. */
import { execSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { messageOf } from "../../src/lib/errors.ts";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { advisedCommands } from "./command-tally.ts";
import type { CommandResult, Machine } from "./machine.ts";
import { timeoutMs, type Site } from "./site.ts";

export const init: readonly string[] = ["cluster", "init"];
const attemptsMax = 6;
/** Time for which the operator lets the cluster mend itself, before each diagnosis. */
const diagnosisIntervalMs = 2_000;

/** Returns the arguments of the printed `cluster join`. */
export async function invite(site: Site, machine: Machine, isNamed = true): Promise<readonly string[]> {
  const flags = [...(machine.isServer ? ["-server"] : []), ...(isNamed ? [`-node=${machine.name}`] : [])];
  return runInvite(site, machine, ["cluster", "invite", ...flags]);
}

/** Uses the flags that `advice` prints for this machine, if it has any. */
export function inviteAsAdvised(site: Site, machine: Machine, advice: string): Promise<readonly string[]> {
  const printed = advisedCommands(advice).find(
    (argv) => argv[1] === "invite" && argv.includes(`-node=${machine.name}`),
  );
  return printed === undefined ? invite(site, machine) : runInvite(site, machine, printed);
}

async function runInvite(site: Site, machine: Machine, argv: readonly string[]): Promise<readonly string[]> {
  const output = await site.manage(argv, machine);
  return /cluster join .*/u.exec(output)?.[0].split(" ") ?? [];
}

/** Returns the next command after a refusal of `argv`. */
async function followRefusal(
  site: Site,
  machine: Machine,
  { argv, output }: { readonly argv: readonly string[]; readonly output: string },
): Promise<readonly string[]> {
  const moves = output.match(/^ {2}mkdir .*/gmu) ?? [];
  if (moves.length > 0 || (machine.isRunning && /stop (?:it|its agent) first/u.test(output))) {
    await machine.stop();
    for (const command of moves) execSync(command);
    return argv;
  }
  if (output.includes("give -bind"))
    return argv.filter((word) => !word.startsWith("-bind=")).toSpliced(2, 0, `-bind=${machine.address}`);
  // An old command may fail for many reasons, each of which a new invitation mends.
  if (argv === machine.lastJoin || /cluster invite|-node|configures a client/u.test(output))
    return inviteAsAdvised(site, machine, output);
  if (!/leader/iu.test(output))
    throw new Error(`${argv[1]} on ${machine.name} failed without advice: ${output}`);
  await site.manager();
  return argv;
}

function setupFlags(machine: Machine): readonly string[] {
  return [
    `-node=${machine.name}`,
    `-config-dir=${machine.path("config")}`,
    `-data-dir=${machine.path("data")}`,
  ];
}

export function runSetup(machine: Machine, argv: readonly string[]): Promise<CommandResult> {
  return machine.run(argv.toSpliced(2, 0, ...setupFlags(machine)));
}

/** Checks the third rule. No advice is followed meanwhile. */
export async function requireWorking(site: Site, machine: Machine): Promise<void> {
  await until(`${machine.name} to register and resolve a service after an exit with 0`, site.probe(machine), {
    timeoutMs,
  });
}

/** Starts an agent that may be a second cluster, and offers it a write. */
export async function startQuarantined(site: Site, machine: Machine): Promise<void> {
  await machine.start();
  await until(`${machine.name} to await its restore`, () => machine.call("agent/ready", { token: "" }), {
    timeoutMs,
  });
  await Promise.allSettled([site.write(machine, machine.read("config/management.token"))]);
}

/** Runs `init` or `join`, and follows its advice until it exits with 0. */
export async function setUp(site: Site, machine: Machine, first: readonly string[]): Promise<void> {
  let argv = first;
  for (let attempt = 1; ; attempt += 1) {
    const { isOk, output } = await runSetup(machine, argv);
    if (isOk && !output.includes("awaits a restore")) break;
    if (attempt === attemptsMax) throw new Error(`the advice does not mend ${machine.name}: ${output}`);
    if (isOk) await startQuarantined(site, machine);
    argv = await followRefusal(site, machine, { argv, output });
  }
  if (argv[1] === "join") machine.lastJoin = argv;
  site.token ||= machine.read("config/management.token");
  await machine.start();
  await requireWorking(site, machine);
}

export function setGossipKey(site: Site, machine: Machine): void {
  const file = "config/cluster-security.hcl";
  if (site.gossipKey !== "")
    machine.write(file, machine.read(file).replace(/^encrypt = .*/mu, `encrypt = "${site.gossipKey}"`));
}

/** Returns the findings of `operator diagnose`, or the end of the log of an agent that does not respond. */
export async function readAdvice(machine: Machine): Promise<readonly string[]> {
  const token = machine.read("config/recovery.token");
  return machine.call<QuorumDiagnosis>("agent/diagnose", { token }).then(
    ({ Findings }) => (Findings ?? []).map(({ Fact, Remedy }) => `${Fact} ${Remedy}`),
    () => machine.output.trim().split("\n").slice(-5),
  );
}

/** Waits for a finding that contains `words`, and returns it. */
export async function untilAdvised(site: Site, machine: Machine, words: string): Promise<string> {
  const advice = await until(
    `${machine.name} to advise ${words}`,
    async () => (await readAdvice(machine)).find((line) => line.includes(words)),
    { timeoutMs },
  );
  site.log(`advice for ${machine.name}: ${advice}`);
  site.options.commands.addAdvice(advice);
  return advice;
}

/** Runs the advised commands that must be harmless in any state, unless they have worked before. */
async function runHarmless(site: Site, machine: Machine): Promise<void> {
  const other = site.servers.find((one) => one !== machine) ?? machine;
  const harmless: Readonly<Record<string, readonly string[]>> = {
    "operator diagnose": [],
    "operator raft list-peers": [],
    "operator raft transfer-leader": [`-id=${(await findFollower(site, other)).read("data/node-id")}`],
    members: [],
    "keyring -list": [],
    join: [other.address],
    validate: ["-strict", machine.path("config")],
  };
  for (const [kind, rest] of Object.entries(harmless))
    if (site.options.commands.untried().includes(kind))
      await machine.run([...kind.split(" "), ...rest], site.token);
}

/** Returns a server that `server` does not know as the leader, preferably itself. */
async function findFollower({ servers, token }: Site, server: Machine): Promise<Machine> {
  const leader = await server.call<string>("status/leader", { token }).catch(() => "");
  return [server, ...servers].find(({ address }) => `${address}:8300` !== leader) ?? server;
}

/** Returns whether there was advice to follow. `findings` has an entry for each machine. */
async function followDiagnosis(
  site: Site,
  machine: Machine,
  findings: readonly (readonly string[])[],
): Promise<boolean> {
  const advice = findings
    .flatMap((lines, at) =>
      lines.filter((line) =>
        line.includes("lack their tokens") ? line.includes(machine.name) : site.machines[at] === machine,
      ),
    )
    .join("\n");
  site.log(`advice for ${machine.name}: ${advice}`);
  site.options.commands.addAdvice(advice);
  await runHarmless(site, machine);
  if (site.options.usesFlags !== true && /cluster (?:invite|join)/u.test(advice))
    await setUp(site, machine, await inviteAsAdvised(site, machine, advice));
  else if (!machine.isRunning && advice.includes("cluster init")) await setUp(site, machine, init);
  else if (advice.includes("The gossip keys differ")) {
    await machine.stop();
    setGossipKey(site, machine);
    machine.erase("data/serf/local.keyring");
    await machine.start();
  } else if (advice.includes('"proconsul join ADDRESS"')) {
    const { address } = await site.manager(machine);
    return (await machine.run(["join", address], machine.read("config/recovery.token"))).isOk;
  } else return false;
  return true;
}

async function requireMembership(site: Site, machine: Machine): Promise<void> {
  const { token, machines } = site;
  const members = await machine.call<{ Addr: string; Status: number }[]>("agent/members", { token });
  const absent = machines.find(
    ({ address }) => !members.some(({ Addr, Status }) => Addr === address && Status === 1),
  );
  if (absent !== undefined) throw new Error(`it does not list ${absent.name} as alive`);
  if (!machine.isServer) return;
  const { Servers } = await machine.call<{ Servers: { ID: string; Address: string; Voter: boolean }[] }>(
    "operator/raft/configuration",
    { token },
  );
  const own = Servers.find(({ ID }) => ID === machine.read("data/node-id"));
  if (
    Servers.length !== site.servers.length ||
    own?.Voter !== true ||
    own.Address !== `${machine.address}:8300`
  )
    throw new Error(`the Raft configuration is ${JSON.stringify(Servers)}`);
}

/** Follows advice until every machine works and every server votes, and then looks for the acknowledged writes. */
export async function settle(site: Site): Promise<void> {
  const { machines, ledger, token } = site;
  let pending = machines.map((machine) => ({ machine, probe: site.probe(machine), problem: "" }));
  const deadlineMs = performance.now() + timeoutMs;
  let diagnosedMs = performance.now();
  for (;;) {
    await Promise.all(
      pending.map(async (one) => {
        one.problem = await one
          .probe()
          .then(() => requireMembership(site, one.machine))
          .then(() => site.write(one.machine))
          .then(() => "", messageOf);
      }),
    );
    pending = pending.filter(({ problem }) => problem !== "");
    if (pending.length === 0) break;
    const problems = pending.map(({ machine, problem }) => `${machine.name}: ${problem}`).join("; ");
    if (performance.now() > deadlineMs) throw new Error(`no advice mends ${problems}`);
    await sleep(200);
    if (performance.now() < diagnosedMs + diagnosisIntervalMs) continue;
    site.log(problems);
    const findings = await Promise.all(machines.map(readAdvice));
    for (const { machine } of pending) if (await followDiagnosis(site, machine, findings)) break;
    diagnosedMs = performance.now();
  }
  await runHarmless(site, await site.manager());
  for (const machine of machines)
    await ledger.verify(() =>
      until("the keys", () => machine.call<string[]>("kv/writes/?keys&consistent", { token }), { timeoutMs }),
    );
}
