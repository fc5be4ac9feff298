/** The two images. */
import { beforeAll, expect, test } from "bun:test";
import { existsSync, statSync } from "node:fs";
import { join } from "node:path";
import { run } from "./command.ts";
import { builtImage, type Image } from "./images.ts";
import type { Container, Manifest, PodTemplate } from "./manifests.ts";
import { Pods } from "./pods.ts";

const slowMs = 300_000;
let minimal: Image;
let full: Image;

beforeAll(async () => {
  [minimal, full] = await Promise.all([builtImage("minimal"), builtImage("full")]);
}, 900_000);

function workload(
  container: Omit<Container, "name">,
  spec: Omit<PodTemplate["spec"], "containers"> = {},
): Manifest {
  const template = { spec: { ...spec, containers: [{ name: "main", ...container }] } };
  return { kind: "Job", metadata: { name: "test" }, spec: { template } };
}

const variables = (env: Readonly<Record<string, string>>): NonNullable<Container["env"]> =>
  Object.entries(env).map(([name, value]) => ({ name, value }));

test(
  "the minimal image has no shell, and its default command passes its health check",
  async () => {
    expect(existsSync(join(minimal.files, "bin/sh"))).toBe(false);
    for (const { files } of [minimal, full])
      expect(existsSync(join(files, "usr/share/doc/proconsul/THIRD-PARTY-LICENSES"))).toBe(true);
    expect(statSync(join(minimal.files, "var/lib/proconsul")).uid).toBe(65_532);
    expect(await run(...minimal.command([...minimal.config.Entrypoint, "version"]))).toContain("Proconsul");
    await using pods = await Pods.open(minimal, [], 1);
    const readinessProbe = { exec: { command: minimal.config.Healthcheck?.Test.slice(1) ?? [] } };
    await pods.start(workload({ readinessProbe }), { name: "dev", host: 1 }).ready();
  },
  slowMs,
);

test(
  "the full image has the user, directories and paths that HashiCorp's chart relies on",
  async () => {
    const script = "id; echo written >file; cp /bin/consul /consul/data/copy; /consul/data/copy version";
    const output = await run(...full.command(["docker-entrypoint.sh", "/bin/sh", "-ec", script]));
    expect(output).toContain("uid=100(consul) gid=1000(consul)");
    expect(output).toContain("Proconsul");
    expect(statSync(join(full.files, "consul/config"))).toMatchObject({ uid: 100, gid: 1000 });
  },
  slowMs,
);

test(
  "the full image runs a server the way HashiCorp's chart starts and probes it",
  async () => {
    // The chart issues certificates with the CLI, edits a copy of its configuration, and passes no -data-dir.
    const script = `cd /consul/extra
    consul tls ca create && consul tls cert create -server -additional-ipaddress="$POD_IP"
    mv dc1-server-consul-0.pem tls.crt && mv dc1-server-consul-0-key.pem tls.key
    cp /consul/config/meta.json . && sed -Ei "s/PLACEHOLDER/$HOSTNAME/" meta.json
    exec /usr/local/bin/docker-entrypoint.sh consul agent -advertise="$POD_IP" -config-dir=/consul/config -config-file=meta.json`;
    const tls = { defaults: { cert_file: "tls.crt", key_file: "tls.key" } };
    const server = {
      server: true,
      bootstrap_expect: 1,
      data_dir: "/consul/data",
      ports: { https: 8501 },
      tls,
    };
    const data = {
      "server.json": JSON.stringify(server),
      "meta.json": '{"node_meta": {"pod": "PLACEHOLDER"}}',
    };
    await using pods = await Pods.open(full, [{ kind: "ConfigMap", metadata: { name: "config" }, data }], 1);
    const container = {
      command: ["/bin/sh", "-ec", script],
      env: [
        { name: "POD_IP", valueFrom: { fieldRef: { fieldPath: "status.podIP" } } },
        { name: "CONSUL_DISABLE_PERM_MGMT", value: "true" },
      ],
      volumeMounts: ["data", "config", "extra"].map((name) => ({ name, mountPath: `/consul/${name}` })),
      readinessProbe: {
        exec: {
          command: ["/bin/sh", "-ec", "curl -k https://127.0.0.1:8501/v1/status/leader | grep -E :8300"],
        },
      },
    };
    const volumes = [
      { name: "config", configMap: { name: "config" } },
      { name: "extra", emptyDir: {} },
    ];
    const securityContext = { runAsUser: 100, runAsGroup: 1000, fsGroup: 1000 };
    const pod = pods.start(workload(container, { volumes, securityContext }), { name: "server-0", host: 1 });
    await pod.ready();
    expect(await pod.exec("curl", "http://127.0.0.1:8500/v1/agent/self")).toContain('"pod":"server-0"');
    expect(await pod.exec("sh", "-c", "consul members | tee members.txt")).toMatch(/server-0 .* alive/u);
    await pod.stop("SIGTERM");
    expect(pod.output()).toMatch(/shutdown/iu);
  },
  slowMs,
);

test(
  "the entry point takes the arguments and variables of Consul's image, and gives up root",
  async () => {
    await using pods = await Pods.open(full, [], 1);
    const env = variables({
      CONSUL_LOCAL_CONFIG: '{"datacenter": "from-env"}',
      CONSUL_BIND_INTERFACE: "eth0",
      CONSUL_CLIENT_INTERFACE: "lo",
      CONSUL_UID: "1234",
    });
    const volumeMounts = ["data", "config"].map((name) => ({ name, mountPath: `/consul/${name}` }));
    const readinessProbe = { exec: { command: ["curl", "-f", "http://127.0.0.1:8500/v1/status/leader"] } };
    const container = { args: ["agent", "-server", "-bootstrap"], env, volumeMounts, readinessProbe };
    const pod = pods.start(workload(container, { securityContext: { runAsUser: 0, runAsGroup: 0 } }), {
      name: "a",
      host: 1,
    });
    await pod.ready();
    const members = await pod.exec("docker-entrypoint.sh", "members");
    expect(members).toMatch(/^a +198\.1[89]\.\S+ +alive +server .* from-env/mu);
    expect(await pod.exec("ls", "-ln", "/consul/data/node-id")).toContain(" 1234 1000 ");
    expect(await pod.exec("docker-entrypoint.sh", "--version")).toContain("Proconsul");
    expect(await pod.exec("docker-entrypoint.sh", "id", "-u")).toBe("0\n");
  },
  slowMs,
);
