/**
 * Runs the .deb package under systemd in a virtual machine. The tests are steps on one machine.
 *
 * Run with `npm run test:systemd`; needs root on Debian for x86-64, debootstrap and qemu-system-x86.
 * `PROCONSUL_TEST_DEB` names a package to test in place of a new build, and `PROCONSUL_TEST_LAST_DEB` the last
 * release's, for the upgrade.
 */
import { beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { join } from "node:path";
import { until } from "../../../src/runtime/testing/until.ts";
import { commitTimeS } from "../../../tools/packages/content.ts";
import { makePackage } from "../../../tools/packages/linux-packages.ts";
import { atEnd } from "../../support/at-end.ts";
import { releaseContent } from "../built-content.ts";
import { Machine } from "./machine.ts";

setDefaultTimeout(1_800_000);

const root = join(import.meta.dirname, "../../..");
const dropIns = "/etc/systemd/system/proconsul.service.d";
const report = "/var/lib/proconsul/privileges";
/** A script check that lists its privileges, unless the list exists. */
const probe = `[ -e ${report} ] && exit
{
  ping -c 1 127.0.0.1 >&2 && echo ping
  [ "$(sudo -n id -u)" = 0 ] && echo sudo
  touch /srv/writable/file && echo write
} >${report}.new
mv ${report}.new ${report}`;

const lastDeb = process.env["PROCONSUL_TEST_LAST_DEB"];

let machine: Machine;

beforeAll(async () => {
  machine = await Machine.boot({
    "package.deb": process.env["PROCONSUL_TEST_DEB"] ?? (await buildPackage()),
    ...(lastDeb !== undefined && { "last.deb": lastDeb }),
  });
  atEnd(() => machine[Symbol.asyncDispose]());
});

async function buildPackage(): Promise<string> {
  const content = await releaseContent();
  const request = { root, content, version: "0.0.1", timeS: commitTimeS(root), target: content };
  return makePackage("deb", { ...request, arch: "amd64", isQuick: true });
}

const write = (path: string, text: string): Promise<string> =>
  machine.run(`cat >${path} <<'END'\n${text}\nEND`);
const property = (name: string): Promise<string> =>
  machine.run(`systemctl show proconsul --value -p ${name}`);
const eventually = (script: string): Promise<string> =>
  until(script, () => machine.run(script), { timeoutMs: 300_000 });

async function privileges(): Promise<readonly string[]> {
  await machine.run(`rm -f ${report}`);
  return (await eventually(`cat ${report}`)).match(/\w+/gu) ?? [];
}

function useDropIn(name: string): Promise<string> {
  return machine.run(`rm -rf ${dropIns}
    install -D -m 644 -t ${dropIns} /usr/share/proconsul/systemd/${name}
    systemctl daemon-reload`);
}

test("the package installs, and its server starts", async () => {
  await machine.run("dpkg -i /package.deb");
  expect(await property("ActiveState")).toBe("inactive");
  await write("/etc/proconsul.d/own.hcl", "bootstrap_expect = 1\nenable_local_script_checks = true");
  await machine.run("systemctl enable --now proconsul");
  expect(await property("SubState")).toBe("running");
});

test("a reload adds a script check, which runs in the sandbox", async () => {
  const pid = await property("MainPID");
  await machine.run("install -d -o proconsul /srv/writable");
  await write("/etc/sudoers.d/proconsul", "proconsul ALL=(root) NOPASSWD: /usr/bin/id");
  const check = { name: "probe", args: ["/bin/sh", "-c", probe], interval: "3s", timeout: "2m" };
  await write("/etc/proconsul.d/own.json", JSON.stringify({ check }));
  await machine.run("systemctl reload proconsul");
  expect(await privileges()).toEqual([]);
  await eventually("systemctl is-active proconsul | grep -x active");
  expect(await property("MainPID")).toBe(pid);
});

test("a stop leaves the unit inactive, not failed", async () => {
  await machine.run("systemctl stop proconsul");
  expect(await property("ActiveState")).toBe("inactive");
  expect(await property("Result")).toBe("success");
});

test("a failure counts as one, and systemd restarts the agent", async () => {
  await write("/etc/proconsul.d/broken.hcl", "no_such_key = true");
  const output = await machine.run(
    "systemctl start proconsul || echo refused; rm /etc/proconsul.d/broken.hcl",
  );
  expect(output).toEndWith("refused");
  await eventually("systemctl is-active proconsul");
  expect(await machine.run("journalctl -u proconsul -o cat")).toMatch(
    /status=1\/FAILURE.*result 'exit-code'/su,
  );
});

test("allow-ping.conf permits only ping, after the restart that follows a stray SIGTERM", async () => {
  await useDropIn("allow-ping.conf");
  const pid = await property("MainPID");
  expect(pid).not.toBe("0");
  await machine.run(`kill ${pid}`);
  await eventually(`test ! -e /proc/${pid}; systemctl is-active proconsul`);
  expect(await privileges()).toEqual(["ping"]);
});

test("allow-sudo.conf permits sudo and ping", async () => {
  await useDropIn("allow-sudo.conf");
  await machine.run("systemctl restart proconsul");
  expect(await privileges()).toEqual(["ping", "sudo"]);
});

test("a purge stops the agent, and keeps only the operator's files", async () => {
  const pid = await property("MainPID");
  await machine.run("dpkg --purge proconsul");
  expect(await property("LoadState")).toBe("not-found");
  expect(await property("ActiveState")).toBe("inactive");
  expect(await machine.run("echo $(ls /etc/proconsul.d)")).toBe("own.hcl own.json");
  const folders = "/usr/bin /usr/share /var/lib /var/log /etc/systemd/system/*.wants";
  expect(await machine.run(`test ! -e /proc/${pid}; find ${folders} -maxdepth 1 -name 'proconsul*'`)).toBe(
    "",
  );
});

const asManager = "export CONSUL_HTTP_TOKEN_FILE=/etc/proconsul.d/management.token";

test("cluster init replaces an idle agent with a healthy server", async () => {
  await machine.run(`rm -rf /etc/proconsul.d ${dropIns}`);
  expect(await machine.run("dpkg -i /package.deb")).toContain("cluster init");
  await machine.run("systemctl start proconsul");
  // The machine has only loopback. A strict umask must not hide the files from the agent.
  expect(await machine.run("umask 077; proconsul cluster init -datacenter=ams -bind=127.0.0.1")).toContain(
    "guest is a healthy server of ams.",
  );
  await eventually("systemctl is-active proconsul");
  expect(await property("UnitFileState")).toBe("enabled");
  expect(await property("NRestarts")).toBe("0");
  expect(await machine.run("find /var/lib/proconsul /var/log/proconsul ! -user proconsul")).toBe("");
  expect(await machine.run("cd /etc/proconsul.d; stat -c '%U:%G %a' management.token tls/ca-key.pem")).toBe(
    "root:root 600\nroot:proconsul 640",
  );
  await machine.run(`${asManager}; proconsul operator security -strict`);
});

test("that server keeps its data through a reinstallation and a restart, and invites", async () => {
  const pid = await property("MainPID");
  await machine.run(`${asManager}; proconsul kv put kept yes`);
  expect(await machine.run("dpkg -i /package.deb")).not.toContain("cluster init");
  await machine.run("systemctl restart proconsul");
  expect(await property("MainPID")).not.toBe(pid);
  expect(await eventually(`${asManager}; proconsul kv get kept`)).toBe("yes");
  expect(await eventually("proconsul cluster invite")).toContain("proconsul cluster join -address=");
});

test("a repeated cluster init restarts the unit only for a new address", async () => {
  const pid = await property("MainPID");
  await machine.run("proconsul cluster init");
  expect(await property("MainPID")).toBe(pid);
  await machine.run("proconsul cluster init -bind=127.0.0.2");
  expect(await machine.run(`${asManager}; proconsul members`)).toContain("127.0.0.2:8301");
  expect(await eventually(`${asManager}; proconsul kv get kept`)).toBe("yes");
});

test("cluster init -restore rebuilds a server that runs without its data", async () => {
  await machine.run(`${asManager}; proconsul snapshot save /backup.snap
    systemctl stop proconsul; rm -r /var/lib/proconsul/*; systemctl start --no-block proconsul`);
  // An agent counts as having a log until it reports no peers. The machine has no curl.
  await eventually(String.raw`bash -ec 'exec 3<>/dev/tcp/127.0.0.1/8500
    printf "GET /v1/status/peers HTTP/1.0\r\n\r\n" >&3; grep -Fx "[]" <&3'`);
  await machine.run("umask 077; proconsul cluster init -restore=/backup.snap");
  expect(await machine.run(`${asManager}; proconsul kv get kept`)).toBe("yes");
  expect(await machine.run("find /var/lib/proconsul /var/log/proconsul ! -user proconsul")).toBe("");
  await eventually("systemctl is-active proconsul");
  await machine.run(`${asManager}; proconsul operator security -strict`);
});

test("cluster join makes the machine a client of another cluster, and then changes nothing", async () => {
  const ports = { http: 9500, dns: -1, server: 9300, serf_lan: 9301, serf_wan: 9302, grpc_tls: -1 };
  await machine.run("dpkg --purge proconsul; dpkg -i /package.deb; mkdir -p /other/config");
  await write("/other/config/ports.json", JSON.stringify({ ports }));
  await machine.run(`cd /other; proconsul cluster init -node=other -bind=127.0.0.1 -config-dir=config -data-dir=data
    systemd-run -u other proconsul agent -config-dir=/other/config; systemctl start proconsul`);
  const remote = "-http-addr=127.0.0.1:9500 -token-file=/other/config/management.token";
  const joinCluster = async (): Promise<string> => {
    const printed = await eventually(`proconsul cluster invite -node=guest ${remote}`);
    const command = /proconsul cluster join .*/u.exec(printed)?.[0] ?? "false";
    return machine.run(command.replace("join", "join -bind=127.0.0.1"));
  };
  expect(await joinCluster()).toContain("guest is a healthy client");
  const pid = await property("MainPID");
  await joinCluster();
  expect(await property("MainPID")).toBe(pid);
  await machine.run("systemctl stop other");
});

test("a purge deletes the files of cluster init and cluster join", async () => {
  await machine.run("dpkg --purge proconsul");
  expect(await machine.run("find /etc -path '/etc/proconsul.d/*'")).toBe("");
});

test.skipIf(lastDeb === undefined)(
  "the last release upgrades and goes back, with its data and its service",
  async () => {
    await machine.run(`dpkg -i /last.deb; proconsul cluster init -bind=127.0.0.1; ${asManager}; proconsul kv put kept first
    echo '# edited' >>/etc/proconsul.d/agent.hcl`);
    const readState = (): Promise<string> =>
      machine.run(`systemctl show proconsul -p MainPID -p ActiveState -p UnitFileState
      find /etc/proconsul.d -type f -exec md5sum {} + | sort`);

    for (const [deb, flags, written] of [
      ["package", "", "first"],
      ["last", "--allow-downgrades", "package"],
    ] as const) {
      await eventually("systemctl is-active proconsul");
      const before = await readState();
      await machine.run(`apt-get install -y ${flags} /${deb}.deb`);
      expect(before).toContain("UnitFileState=enabled");
      expect(await readState()).toBe(before);

      await machine.run("systemctl restart proconsul");
      const [running = ""] = (await machine.run(`md5sum /proc/${await property("MainPID")}/exe`)).split(" ");
      expect(await machine.run(`dpkg-deb --info /${deb}.deb md5sums`)).toContain(
        `${running}  usr/bin/proconsul`,
      );

      expect(await eventually(`${asManager}; proconsul kv get kept`)).toBe(written);
      await machine.run(`${asManager}; proconsul kv put kept ${deb}`);
    }
  },
);
