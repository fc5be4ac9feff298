/** Runs the Linux packages' scripts in a chroot that has the operator's files. */
import { expect, test } from "bun:test";
import { execFileSync } from "node:child_process";
import {
  chmodSync,
  chownSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { namespacesMissing } from "../../tools/harness/test-network.ts";
import { SystemRoot } from "./system-root.ts";

const missing = namespacesMissing();
if (missing !== undefined) console.warn(`skipped: package scripts: ${missing}`);

const [config, data, backups, logs] = [
  "/etc/proconsul.d",
  "/var/lib/proconsul",
  "/var/lib/proconsul-snapshots",
  "/var/log/proconsul",
] as const;

function openSystem(): SystemRoot {
  const system = new SystemRoot(["sh", "getent", "chown", "install", "rm", "ls", "cat"]);
  writeFileSync(system.path("/etc/passwd"), "root:x:0:0::/:/bin/sh\nproconsul:x:990:990::/:/bin/false\n");
  writeFileSync(system.path("/etc/group"), "root:x:0:\nproconsul:x:990:\n");
  makeShared(system, config);
  return system;
}

function makeShared(system: SystemRoot, path: string): void {
  mkdirSync(system.path(path));
  chmodSync(system.path(path), 0o775);
}

function runScript(system: SystemRoot, name: string, argv: readonly string[]): void {
  const text = readFileSync(join(import.meta.dirname, "../../deploy/packages", name), "utf8");
  const [program = "", ...rest] = system.enter("root");
  execFileSync(program, [...rest, "sh", "-c", text, name, ...argv], { env: { PATH: "/usr/bin:/usr/sbin" } });
}

function accessOf(system: SystemRoot): readonly string[] {
  return [config, data, backups, logs].map((path) => {
    const { uid, gid, mode } = statSync(system.path(path));
    return `${uid}:${gid} ${(mode & 0o777).toString(8)}`;
  });
}

test.skipIf(missing !== undefined)("an upgrade creates missing directories, and leaves existing ones", () => {
  using system = openSystem();
  runScript(system, "after-install.sh", ["2"]);
  expect(accessOf(system)).toEqual(["0:990 775", "990:990 700", "990:990 700", "990:990 750"]);

  for (const path of [config, data, backups, logs]) {
    chownSync(system.path(path), 7, 8);
    chmodSync(system.path(path), 0o775);
  }
  runScript(system, "after-install.sh", ["configure", "1.0.0"]);
  expect(new Set(accessOf(system))).toEqual(new Set(["7:8 775"]));
});

test.skipIf(missing !== undefined).each([
  { file: "lost+found", logAccess: "990:990 750" },
  { file: "other.log", logAccess: "0:0 775" },
])(
  "a first installation takes over no link, and leaves a directory with $file as $logAccess",
  ({ file, logAccess }) => {
    using system = openSystem();
    for (const path of [data, logs, "/var/lib/shared"]) makeShared(system, path);
    symlinkSync("shared", system.path(backups));
    for (const path of [data, logs]) writeFileSync(system.path(`${path}/${file}`), "");

    runScript(system, "after-install.sh", ["configure"]);

    expect(accessOf(system)).toEqual(["0:990 775", "990:990 700", "0:0 775", logAccess]);
  },
);

test.skipIf(missing !== undefined)(
  "a purge deletes only the certificates of the generated configuration",
  () => {
    using system = openSystem();
    const [ca, certificate] = ["consul-agent-ca.pem", "dc1-server-consul-0.pem"];
    const files = {
      [ca]: "",
      [certificate]: "",
      "00-hardening.hcl": `${ca} ${certificate}`,
      "https.json": certificate,
    };
    for (const [name, text] of Object.entries(files)) writeFileSync(system.path(`${config}/${name}`), text);

    runScript(system, "after-remove.sh", ["purge"]);
    expect(readdirSync(system.path(config)).toSorted()).toEqual([certificate, "https.json"]);

    writeFileSync(system.path(`${config}/${ca}`), "the operator's");
    runScript(system, "after-remove.sh", ["purge"]);
    expect(system.read(`${config}/${ca}`)).toBe("the operator's");
  },
);

test.skipIf(missing !== undefined).each([
  { generated: "tls/ca.pem tls/ca-key.pem", own: "", kept: [] },
  { generated: "tls/ca.pem", own: "", kept: ["ca-key.pem"] },
  { generated: "tls/ca.pem tls/ca-key.pem", own: "tls/ca.pem", kept: ["ca.pem"] },
])("after a setup that names $generated, a purge keeps $kept", ({ generated, own, kept }) => {
  using system = openSystem();
  mkdirSync(system.path(`${config}/tls`));
  const files = {
    "tls/ca.pem": "",
    "tls/ca-key.pem": "",
    "tls/other": "",
    "cluster-security.hcl": generated,
    "own.hcl": own,
  };
  for (const [name, text] of Object.entries(files)) writeFileSync(system.path(`${config}/${name}`), text);

  runScript(system, "after-remove.sh", ["purge"]);
  expect(readdirSync(system.path(`${config}/tls`)).toSorted()).toEqual([...kept, "other"]);
});
