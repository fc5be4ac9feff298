/**
 * Lifecycle of the .deb and .rpm packages: install, start, upgrade with data, remove and purge. Run with `npm run
 * test:packages`; needs root on Linux, dpkg, rpm, python3, iproute2, dig and Chromium.
 */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { execFileSync, spawnSync } from "node:child_process";
import { createHash } from "node:crypto";
import {
  appendFileSync,
  chownSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { until } from "../../src/runtime/testing/until.ts";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { commitTimeS } from "../../tools/packages/content.ts";
import { makePackage, type Packager } from "../../tools/packages/linux-packages.ts";
import { describeInBrowser, openPage } from "../support/browser.ts";
import { releaseContent } from "./built-content.ts";
import { followProductionCluster } from "./production-cluster.ts";
import { Service } from "./service.ts";
import { SystemRoot } from "./system-root.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 900_000;
const arch = process.arch === "arm64" ? ("arm64" as const) : ("amd64" as const);
const versions = ["0.0.1", "0.0.2"] as const;

let built = "";

/** Returns the path of a version's package. `native` is the last version's variant, with a stub program. */
function packageFile(version: string, packager: Packager): string {
  const name = readdirSync(join(built, version)).find((one) => one.endsWith(`.${packager}`));
  return join(built, version, name ?? "missing");
}

beforeAll(async () => {
  mkdirSync(join(root, "dist"), { recursive: true });
  built = mkdtempSync(join(root, "dist/test-packages-"));
  const content = await releaseContent();
  for (const version of versions) {
    const target = join(built, version);
    mkdirSync(target);
    const request = { root, content, version, arch, timeS: commitTimeS(root), target, isQuick: true };
    for (const { packager } of managers) makePackage(packager, request);
  }

  const native = join(built, "native");
  mkdirSync(join(native, "man"), { recursive: true });
  for (const name of ["proconsul", "THIRD-PARTY-LICENSES"]) writeFileSync(join(native, name), "native");
  const request = {
    root,
    content: native,
    version: versions[1],
    variant: "native",
    arch,
    timeS: 1e9,
    target: native,
  };
  for (const { packager } of managers) makePackage(packager, request);
}, slowMs);

afterAll(() => rmSync(built, { recursive: true, force: true }));

/** Operations of a package manager. */
interface Manager {
  readonly name: string;
  readonly packager: Packager;
  prepare(system: SystemRoot): void;
  /** Returns the output. */
  install(system: SystemRoot, version: string): string;
  remove(system: SystemRoot): void;
  /** Absent if the package manager has no purge. */
  readonly purge?: (system: SystemRoot) => void;
}

function run(program: string, ...argv: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(program, argv, { encoding: "utf8" });
  if (status !== 0) throw new Error(`${program} ${argv.join(" ")}: code ${status}\n${stdout}${stderr}`);
  return stdout;
}

const dpkg = (system: SystemRoot, ...argv: readonly string[]): string =>
  run("dpkg", `--root=${system.folder}`, "--force-not-root", "--force-unsafe-io", ...argv);
const rpm = (system: SystemRoot, ...argv: readonly string[]): string =>
  run("rpm", "--root", system.folder, "--dbpath", "/var/lib/rpm", ...argv);

const managers: readonly Manager[] = [
  {
    name: "dpkg",
    packager: "deb",
    prepare: (system) => {
      // Marks the copied dependencies as installed.
      const there = ["libc6", "passwd"].map((name) =>
        [
          `Package: ${name}`,
          "Status: install ok installed",
          "Maintainer: none",
          `Architecture: ${arch}`,
          `Version: ${run("dpkg-query", "-W", "-f", "${Version}", name)}`,
          "Description: copied\n",
        ].join("\n"),
      );
      for (const name of ["info", "updates"])
        mkdirSync(system.path(`/var/lib/dpkg/${name}`), { recursive: true });
      writeFileSync(system.path("/var/lib/dpkg/status"), `${there.join("\n")}\n`);
    },
    install: (system, version) => dpkg(system, "--force-confold", "-i", packageFile(version, "deb")),
    remove: (system) => void dpkg(system, "--remove", "proconsul"),
    purge: (system) => void dpkg(system, "--purge", "proconsul"),
  },
  {
    name: "rpm",
    packager: "rpm",
    prepare: (system) => void rpm(system, "--initdb"),
    // The chroot has no package database entry for libc.
    install: (system, version) => rpm(system, "--nodeps", "-U", "--oldpackage", packageFile(version, "rpm")),
    remove: (system) => void rpm(system, "-e", "proconsul"),
  },
];

/** Starts the service, calls `use`, and reloads and stops the service. */
async function serve(system: SystemRoot, use: () => Promise<void>): Promise<void> {
  await using service = await Service.start(system);
  await use();
  await service.reload();
}

/** Moves the agent to free ports with a configuration file of its own, and returns its URL. */
async function useFreePorts(system: SystemRoot): Promise<string> {
  const port = await freePortRun(7);
  const names = ["http", "dns", "server", "serf_lan", "serf_wan", "grpc", "grpc_tls"];
  const ports = names.map((name, index) => `${name} = ${port + index}`).join("\n");
  const file = system.path("/etc/proconsul.d/ports.hcl");
  writeFileSync(file, `ports {\n${ports}\n}\n`, { mode: 0o640 });
  chownSync(file, 0, statSync(system.path("/etc/proconsul.d")).gid);
  return `http://127.0.0.1:${port}`;
}

/** Retries until the request succeeds: a new server has no leader yet. */
function fetchOnceReady(url: string, init?: RequestInit): Promise<string> {
  return until(url, async () => {
    const response = await fetch(url, init);
    const text = await response.text();
    return response.ok && text;
  });
}

describe.each([...managers])("$name", (manager) => {
  test(
    "installs, starts, upgrades and switches the build with the data, and removes",
    async () => {
      using system = new SystemRoot();
      manager.prepare(system);
      expect(manager.install(system, versions[0])).toContain("cluster init");
      expect(system.read("/etc/passwd")).toMatch(
        /^proconsul:.*:\/var\/lib\/proconsul:\/usr\/sbin\/nologin$/mu,
      );
      for (const path of [
        "share/man/man1/proconsul-kv-get.1.gz",
        "share/bash-completion/completions/proconsul",
        "share/proconsul/monitoring/alerts.yml",
        "share/doc/proconsul/THIRD-PARTY-LICENSES",
      ]) {
        expect(existsSync(system.path(`/usr/${path}`))).toBe(true);
      }

      const url = await useFreePorts(system);
      await serve(system, async () => {
        const headers = { "X-Consul-Token": system.read("/etc/proconsul.d/recovery.token").trim() };
        const findings = JSON.parse(
          await fetchOnceReady(`${url}/v1/agent/security`, { headers }),
        ) as readonly {
          readonly Open: boolean;
        }[];
        expect(findings.length).toBeGreaterThan(10);
        expect(findings.filter(({ Open }) => Open)).toEqual([]);
        expect(await fetchOnceReady(`${url}/v1/status/peers?stale`)).toMatch(/^\[\]/u);
      });

      const configuration = "/etc/proconsul.d/agent.hcl";
      appendFileSync(system.path(configuration), "bootstrap_expect = 1\n");
      const headers = { "X-Consul-Token": "" };
      await serve(system, async () => {
        const token = JSON.parse(await fetchOnceReady(`${url}/v1/acl/bootstrap`, { method: "PUT" })) as {
          readonly SecretID: string;
        };
        headers["X-Consul-Token"] = token.SecretID;
        expect(await fetchOnceReady(`${url}/v1/kv/kept`, { method: "PUT", body: "yes", headers })).toBe(
          "true",
        );
      });

      const secrets = system.read("/etc/proconsul.d/00-hardening.hcl");
      for (const version of ["native", versions[1], "native", versions[1]]) {
        expect(manager.install(system, version)).not.toContain("cluster init");
        expect(statSync(system.path("/usr/bin/proconsul")).size === "native".length).toBe(
          version === "native",
        );
      }
      expect(system.read(configuration)).toContain("\nbootstrap_expect = 1\n");
      expect(system.read("/etc/proconsul.d/00-hardening.hcl")).toBe(secrets);
      await serve(system, async () => {
        expect(await fetchOnceReady(`${url}/v1/kv/kept?raw`, { headers })).toBe("yes");
      });

      manager.remove(system);
      expect(existsSync(system.path("/usr/bin/proconsul"))).toBe(false);
      expect(readdirSync(system.path("/var/lib/proconsul"))).not.toEqual([]);
      expect(system.read(configuration)).toContain("\nbootstrap_expect = 1\n");
      if (manager.purge === undefined) return;
      manager.purge(system);
      expect(existsSync(system.path("/var/lib/proconsul"))).toBe(false);
      expect(readdirSync(system.path("/etc/proconsul.d"))).toEqual(["ports.hcl"]);
    },
    slowMs,
  );
});

describe.each([...managers])("$name", (manager) => {
  test(
    "an upgrade keeps a single server without ACLs as it is, even if it replaces agent.hcl",
    async () => {
      using system = new SystemRoot();
      manager.prepare(system);
      mkdirSync(system.path("/etc/proconsul.d"));
      // The package generates nothing beside an operator's file.
      writeFileSync(system.path("/etc/proconsul.d/own.hcl"), "");
      manager.install(system, versions[0]);
      const url = await useFreePorts(system);
      const configuration = system.path("/etc/proconsul.d/agent.hcl");
      const shipped = readFileSync(configuration);
      appendFileSync(configuration, "bootstrap_expect = 1\n");
      await serve(system, async () => {
        expect(await fetchOnceReady(`${url}/v1/kv/kept`, { method: "PUT", body: "yes" })).toBe("true");
      });

      writeFileSync(configuration, shipped);
      manager.install(system, versions[1]);
      expect(existsSync(system.path("/etc/proconsul.d/00-hardening.hcl"))).toBe(false);
      await serve(system, async () => {
        expect(await fetchOnceReady(`${url}/v1/kv/kept?raw`)).toBe("yes");
      });
    },
    slowMs,
  );

  if (manager.packager !== "deb") return;
  const install = (system: SystemRoot): void => {
    manager.prepare(system);
    manager.install(system, versions[0]);
  };

  describeInBrowser("the page on a production cluster", () => {
    test(
      "ends with a hardened cluster, a client agent, DNS and the web UI",
      async () => {
        const upgrade = (system: SystemRoot): void => void manager.install(system, versions[1]);
        await followProductionCluster({ install, upgrade }, async (url, token) => {
          const { page, problems } = await openPage(url);
          await page.getByText("Log in", { exact: true }).first().click();
          await page.getByLabel("Token").fill(token);
          await page.getByRole("button", { name: "Log in", exact: true }).click();
          await page.getByText("Logged in", { exact: true }).waitFor();
          await page.getByRole("link", { name: "Services", exact: true }).first().click();
          await page.getByRole("link", { name: "web", exact: true }).waitFor();
          expect(problems).toEqual([]);
        });
      },
      slowMs,
    );
  });
});

test("the .rpm requires no package that Red Hat and SUSE name differently", () => {
  const required = run("rpm", "-qp", "--requires", packageFile(versions[0], "rpm")).trim().split("\n");
  expect(required).toContain("/usr/sbin/useradd");
  expect(required.filter((one) => !/^(?:\/|rpmlib\(|lib\S+\.so\.)/u.test(one))).toEqual(["glibc >= 2.17"]);
});

test("the same sources give the same bytes, whenever they are built", () => {
  const digests = [1, 2].map((time) => {
    const folder = join(built, `again-${time}`);
    const content = join(folder, "content");
    mkdirSync(join(content, "man"), { recursive: true });
    for (const name of ["proconsul", "man/proconsul.1.gz", "THIRD-PARTY-LICENSES"]) {
      writeFileSync(join(content, name), name);
      utimesSync(join(content, name), time, time);
    }
    const request = { root, content, version: "1.2.3", arch, timeS: 1_000_000_000, target: folder };
    for (const packager of ["deb", "rpm"] as const) makePackage(packager, request);
    return readdirSync(folder)
      .filter((name) => name !== "content")
      .map((name) => [
        name,
        createHash("sha256")
          .update(readFileSync(join(folder, name)))
          .digest("hex"),
      ]);
  });
  expect(digests[0]).toHaveLength(2);
  expect(digests[1]).toEqual(digests[0] ?? []);
});

test("systemd takes the unit", () => {
  const found = spawnSync(
    "systemd-analyze",
    [
      "verify",
      "--man=no",
      ...["proconsul", "proconsul-snapshot"].map((name) => join(root, `deploy/systemd/${name}.service`)),
    ],
    {
      encoding: "utf8",
    },
  );
  // The only expected problem is that the executable is not installed here.
  const problems = found.stderr
    .split("\n")
    .filter((line) => /proconsul(?:-snapshot)?\.service/u.test(line) && !/is not executable/u.test(line));
  expect(problems).toEqual([]);
  expect(execFileSync("systemd-analyze", ["--version"], { encoding: "utf8" })).toContain("systemd");
});
