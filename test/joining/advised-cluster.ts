/** Servers from `cluster init`, with ACLs and TLS, and an operator who runs what the diagnosis advises. */
import { renameSync } from "node:fs";
import { until } from "../../src/runtime/testing/until.ts";
import type { QuorumDiagnosis } from "../../src/wire/structs/quorum.ts";
import { advisedCommand } from "../../tools/operator/command-tally.ts";
import { LocalMachine } from "../../tools/harness/local-machine.ts";

export const init: readonly string[] = ["init", "-bind=127.0.0.1"];

export class AdvisedCluster extends AsyncDisposableStack {
  readonly servers: LocalMachine[] = [];
  /** The management token. */
  token = "";

  /** The first server creates the cluster. With `version`, autopilot gives no vote to one with an older version. */
  async add(version?: string): Promise<LocalMachine> {
    const settings = `performance { raft_multiplier = 2 }
      autopilot { server_stabilization_time = "100ms", cleanup_dead_servers = false, upgrade_version_tag = "${version === undefined ? "" : "v"}" }
      node_meta { v = "${version ?? "none"}" }`;
    const machine = this.use(await LocalMachine.create(`s${this.servers.length + 1}`, { settings }));
    const [first] = this.servers;
    this.servers.push(machine);

    await machine.setUp(first === undefined ? init : await first.invite("-server"));
    await machine.start(first === undefined || version === undefined ? "agent/ready" : "status/peers");
    this.token ||= machine.read("config/management.token").trim();
    return machine;
  }

  /** Runs the command of this kind that `remedy` quotes, with the management token. */
  async follow(machine: LocalMachine, remedy: string, kind: string): Promise<void> {
    const argv = advisedCommand(remedy, kind).filter((word) => word !== "FILE");
    const file = kind.startsWith("snapshot") ? [machine.path("advised.snap")] : [];
    await machine.runOk([...argv, `-http-addr=${machine.url}`, ...file], this.token);
  }

  /** Returns the index of the write. Retries until there is a leader. */
  write(machine: LocalMachine, key: string): Promise<number> {
    const { token } = this;
    return eventually(machine, `a write of ${key}`, async () => {
      await machine.call(`kv/${key}`, { token, body: "1" });
      return (await machine.call<{ ModifyIndex: number }[]>(`kv/${key}`, { token }))[0]?.ModifyIndex;
    });
  }

  async untilKeys(machine: LocalMachine, keys: readonly string[]): Promise<void> {
    const list = () => machine.call<string[]>("kv/?keys&stale", { token: this.token });
    await eventually(machine, `the keys ${keys.join()}`, async () => (await list()).join() === keys.join());
  }
}

function eventually<T>(machine: LocalMachine, what: string, probe: () => Promise<T | undefined | false>) {
  return until(`${what} on ${machine.name}`, probe, { timeoutMs: 60_000, explain: () => machine.output });
}

export function diagnosisOf(machine: LocalMachine): Promise<QuorumDiagnosis> {
  return machine.call("agent/diagnose", { token: machine.read("config/recovery.token").trim() });
}

/** Waits until the first remedy contains `words`, and returns it. */
export function firstRemedy(machine: LocalMachine, words: string): Promise<string> {
  return eventually(machine, `the advice "${words}"`, async () => {
    const { Findings } = await diagnosisOf(machine);
    const remedy = Findings?.[0]?.Remedy ?? "";
    if (!remedy.includes(words)) throw new Error(JSON.stringify(Findings));
    return remedy;
  });
}

export async function untilPassing(machine: LocalMachine): Promise<void> {
  await eventually(machine, "a passing diagnosis", async () => {
    const { Status, Findings } = await diagnosisOf(machine);
    if (Status !== "passing") throw new Error(JSON.stringify(Findings));
    return true;
  });
}

/** Stops the server first. */
export async function moveRaftAside(machine: LocalMachine): Promise<void> {
  await machine.kill();
  renameSync(machine.path("data/raft"), machine.path(`raft-${crypto.randomUUID()}`));
}

/** Recovers a sole survivor, with the `-lost` flags that `advice` has. */
export async function recover(machine: LocalMachine, advice: string): Promise<void> {
  const [data, lost] = [machine.path("data"), advice.match(/-lost=[\w-]+/gu) ?? []];
  await machine.kill();

  const output = await machine.runOk(["operator", "recover", "plan", "-format=json", ...lost, data]);
  machine.write("plan.json", output.slice(output.indexOf("{"), output.lastIndexOf("}") + 1));
  await machine.runOk(["operator", "recover", "apply", "-yes", `-plan=${machine.path("plan.json")}`, data]);

  await machine.start();
}
