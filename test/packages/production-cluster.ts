/**
 * Types the commands of the pages on a production cluster on four chroots with their own networks and host names.
 *
 * A section's heading names its machines. The chroots have no apt, systemd or ssh, so this file performs `apt install`,
 * `systemctl`, `scp` and `ssh -L` itself. The shell runs as root.
 */
import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { blocksOf, idPattern, isShown, matchIds, stepsOfBlock, type Step } from "../support/manual/steps.ts";
import { Terminal, type Outcome } from "../support/manual/terminal.ts";
import { namespaceNetwork, type TestNetwork } from "../../tools/harness/test-network.ts";
import { Service } from "./service.ts";
import { serveSystemctl } from "./systemctl.ts";
import { SystemRoot, basePrograms } from "./system-root.ts";
import { openTunnel } from "./tunnel.ts";

const productionPage = "docs/start/production-cluster.md";
const offlinePage = "docs/secure/offline-ca.md";
export const clientHost = 4;
/** Machines by the end of a heading. The first server comes last, because the order must not matter. */
const hostsByHeading = {
  "(every machine)": [clientHost, 3, 2, 1],
  "(every server)": [3, 2, 1],
  "(other servers)": [3, 2],
  "(first server)": [1],
  "(client)": [clientHost],
};
/** The last section, which a browser follows. */
const browserHeading = "(your computer)";
/** Idempotent commands, whose output may differ while the cluster forms. */
const repeatable = /^(curl|dig|(sudo )?proconsul (members|operator))/u;
const programs = [
  ...basePrograms,
  "bash",
  "mkdir",
  "mv",
  "cp",
  "hostname",
  "tr",
  "awk",
  "grep",
  "curl",
  "dig",
  "sleep",
];
const done: Outcome = { output: "", isFine: true };

export class Machine implements AsyncDisposable {
  readonly host: number;
  readonly system: SystemRoot;
  readonly terminal: Terminal;
  readonly #systemctl: Disposable;
  service: Service | undefined;

  constructor(network: TestNetwork, host: number) {
    this.host = host;
    // Such a host name is no valid node identity.
    const name = host === clientHost ? "Client-1.example.com" : `Server-${host}.example.com`;
    const named = ["unshare", "--uts", "sh", "-c", `hostname ${name} && exec "$@"`, "sh"];
    this.system = new SystemRoot(programs, network.on(host, named));
    writeFileSync(this.system.path("/usr/bin/sudo"), '#!/bin/sh\nexec "$@"\n', { mode: 0o755 });
    this.#systemctl = serveSystemctl(this.system, {
      start: async () => void (this.service ??= await Service.start(this.system)),
      stop: () => this.stop(),
    });
    this.terminal = new Terminal({
      folder: this.system.folder,
      outputs: "/run/terminal",
      env: { PATH: "/usr/bin:/usr/sbin", HOME: "/" },
      chroot: { root: this.system.folder, enter: this.system.enter("root") },
    });
  }

  async stop(): Promise<void> {
    await this.service?.[Symbol.asyncDispose]();
    this.service = undefined;
  }

  async restart(): Promise<void> {
    await this.stop();
    this.service = await Service.start(this.system);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#systemctl[Symbol.dispose]();
    await this.terminal[Symbol.asyncDispose]();
    await this.service?.[Symbol.asyncDispose]();
    this.system[Symbol.dispose]();
  }
}

const sectionsOf = (page: string): readonly string[] =>
  readFileSync(join(import.meta.dirname, "../..", page), "utf8").split(/^## /mu);

/** Returns the page's steps in the order of typing, each with its machine. */
function stepsOfPage(page: string): readonly (Step & { readonly host: number })[] {
  return sectionsOf(page).flatMap((section) => {
    const [heading = ""] = section.split("\n", 1);
    if (heading.endsWith(browserHeading)) return [];
    const steps = blocksOf(section).flatMap((block) => stepsOfBlock(`${page}, ${heading}`, block));
    const hosts = Object.entries(hostsByHeading).find(([end]) => heading.endsWith(end))?.[1] ?? [];
    if (hosts.length === 0 && steps.length > 0) throw new Error(`"${heading}" names no machine`);
    return hosts.flatMap((host) => steps.map((step) => ({ ...step, host })));
  });
}

/** Returns the far end of the page's SSH tunnel, and the path of the web UI. */
function tunnelOfPage(): { readonly host: number; readonly port: number; readonly path: string } {
  const section = sectionsOf(productionPage).find((text) => text.includes(`${browserHeading}\n`)) ?? "";
  const pattern =
    /^\$ ssh -N -L (\d+):127\.0\.0\.1:(\d+) 10\.0\.0\.(\d)$.*<http:\/\/127\.0\.0\.1:\1(\S+)>/msu;
  const [, , port, host, path] = pattern.exec(section) ?? [];
  if (path === undefined) throw new Error(`${productionPage} opens no tunnel to the web UI`);
  return { host: Number(host), port: Number(port), path };
}

/** The three servers and the client, on the hosts 1 to 4. */
type Machines = readonly [Machine, Machine, Machine, Machine];

type Install = (system: SystemRoot) => void;

/** Types a page's commands. Rejects if a result differs from the page, or an agent fails the security checklist. */
async function followPage(
  network: TestNetwork,
  machines: Machines,
  { page, install }: { readonly page: string; readonly install: Install },
): Promise<void> {
  const [first, second, third, client] = machines;
  let printedJoin = "";
  const machineOf = (host: number): Machine => [first, second, third][host - 1] ?? client;
  const ids = new Map<string, string>();
  const localize = (text: string): string =>
    text
      .replaceAll(/\b10\.0\.0\.(\d)\b/gu, (_, host: string) => network.address(Number(host)))
      .replaceAll(idPattern, (id) => ids.get(id) ?? id);

  const perform = async (machine: Machine, command: string): Promise<Outcome> => {
    const [, folder, target] = /^scp -rp (\w+) 10\.0\.0\.(\d):$/u.exec(command) ?? [];
    if (folder !== undefined) {
      cpSync(machine.system.path(folder), machineOf(Number(target)).system.path(folder), { recursive: true });
    } else if (command.startsWith("sudo apt install ")) {
      install(machine.system);
      // An operator may start the service before configuring it. That must leave no cluster state behind.
      if (machine === second || machine === client) await machine.restart();
    } else if (command.endsWith(" INVITATION")) {
      return machine.terminal.run(`sudo ${printedJoin}`);
    } else if (command === "sudo systemctl restart proconsul") {
      await machine.restart();
      if (machine === first) network.heal();
    } else if (command !== "sudo systemctl enable proconsul") return machine.terminal.run(localize(command));
    return done;
  };

  let output = "";
  for (const { host, location, command, shown } of stepsOfPage(page)) {
    const machine = machineOf(host);
    const isRight = async (): Promise<boolean> => {
      const outcome = await perform(machine, command);
      ({ output } = outcome);
      return outcome.isFine && (shown === undefined || isShown(output, localize(shown)));
    };
    const explain = (): string =>
      `${location}, machine ${host}: ${command}\n── printed\n${output}\n── the page shows\n${shown ?? ""}\n── log\n${machine.service?.output ?? ""}`;
    if (repeatable.test(command))
      await until("the output of the page", isRight, { explain, timeoutMs: 60_000 });
    else if (!(await isRight())) throw new Error(explain());
    for (const [id, made] of matchIds(output, shown)) ids.set(id, made);
    printedJoin = /^proconsul cluster join .*/mu.exec(output)?.[0] ?? printedJoin;
  }
  for (const machine of machines)
    await run(machine, "proconsul operator security -strict -token-file=/etc/proconsul.d/recovery.token");
}

async function run({ terminal, host }: Machine, command: string): Promise<string> {
  const { output, isFine } = await terminal.run(command);
  if (!isFine) throw new Error(`machine ${host}: ${command}\n${output}`);
  return output.trim();
}

/** Follows the production page, and returns the management token. */
async function setUpProductionCluster(
  network: TestNetwork,
  machines: Machines,
  install: Install,
): Promise<string> {
  await followPage(network, machines, { page: productionPage, install });
  return machines[0].system.read("/etc/proconsul.d/management.token").trim();
}

/** Follows the page on an offline CA key, and returns the management token. */
export async function setUpOfflineCluster(
  network: TestNetwork,
  machines: Machines,
  install: Install,
): Promise<string> {
  // A firewall is closed until all servers run, so that each first joins only itself.
  network.cut([1], [2, 3]);
  network.cut([2], [3]);
  await followPage(network, machines, { page: offlinePage, install });
  return run(machines[0], "echo $CONSUL_HTTP_TOKEN");
}

/** Follows the production page, upgrades the package, then calls `browse` with the UI's URL and a token. */
export async function followProductionCluster(
  { install, upgrade }: Readonly<Record<"install" | "upgrade", Install>>,
  browse: (url: string, token: string) => Promise<void>,
): Promise<void> {
  using network = namespaceNetwork(clientHost);
  await using first = new Machine(network, 1);
  await using second = new Machine(network, 2);
  await using third = new Machine(network, 3);
  await using client = new Machine(network, clientHost);
  const token = await setUpProductionCluster(network, [first, second, third, client], install);
  for (const machine of [first, client]) {
    const listing = "ls -R /etc/proconsul.d && cat /etc/proconsul.d/*.hcl";
    const before = await run(machine, listing);
    upgrade(machine.system);
    if ((await run(machine, listing)) !== before)
      throw new Error("the upgrade has changed the configuration");
    await run(machine, "proconsul validate -strict /etc/proconsul.d");
  }
  const { host, port, path } = tunnelOfPage();
  using tunnel = await openTunnel(network, host, port);
  await browse(`http://127.0.0.1:${tunnel.port}${path}`, token);
}
