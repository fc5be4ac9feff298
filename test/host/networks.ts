/** Rows on hosts with several interfaces and address families. Each has network namespaces of its own. */
import { readFileSync, statSync } from "node:fs";
import { join } from "node:path";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { isConsul, type Row, type Running, type Scene } from "./scene.ts";

const ports = { grpc: -1, grpc_tls: -1 };

const ethernet = (...addresses: readonly string[]): string => `
  ip link add eth0 type veth peer name switch0; ip link set switch0 up; ip link set eth0 up
  ${addresses.map((address) => `ip addr add ${address} dev eth0`).join("\n")}
  until ip link show eth0 | grep -q 'state UP'; do sleep 0.05; done`;

/** The bridge has no carrier until the container raises `guest0`. */
const idleBridge = `
  ip link add docker0 type bridge; ip addr add 172.17.0.1/16 dev docker0; ip link set docker0 up
  ip netns add guest; ip link add port0 type veth peer name guest0 netns guest; ip link set port0 master docker0 up
  until ip link show docker0 | grep -q NO-CARRIER; do sleep 0.05; done`;
const startContainer = `
  ip -n guest addr add 172.17.0.2/16 dev guest0; ip -n guest link set guest0 up
  ip -n guest route add default via 172.17.0.1`;
const probe = `python3 '${join(import.meta.dirname, "probe.py")}'`;
const probeFromContainer = `nsenter --net=/run/netns/guest ${probe}`;

/** Runs a script in the agent's namespaces, and returns its lines. */
async function inside(scene: Scene, { child }: Running, script: string): Promise<readonly string[]> {
  const enter = ["-t", String(child.pid), "-U", "-m", "-n", "--preserve-credentials"];
  const shell = scene.start("nsenter", ...enter, "sh", "-c", `${script}\necho finished`);
  await shell.prints("finished");
  return shell.output().trim().split("\n").slice(0, -1);
}

/** Returns the agent's listening TCP sockets on IPv4 addresses. */
function listeners({ child }: Running): readonly string[] {
  const table = readFileSync(`/proc/${child.pid}/net/tcp`, "utf8");
  return [...table.matchAll(/(\w{8}):(\w{4}) 0{8}:0000 0A/gu)]
    .map(
      ([, host = "", port = ""]) =>
        `${Buffer.from(host, "hex").reverse().join(".")}:${Number.parseInt(port, 16)}`,
    )
    .sort();
}

const dualStack = ["10.1.0.5", "10.1.0.6", "10.1.0.7", "open", "open", "open", "ack"];
const socketOwner = process.getuid?.() === 0 ? [12, 34] : [process.getuid?.(), process.getgid?.()];
const socketFile = [...socketOwner, 0o640];

export const networkRows: readonly Row[] = [
  {
    name: "dual stack: a container gets DNS from each address, and only cluster ports open on IPv6",
    needs: "namespaces",
    observe: async (scene) => {
      const agent = await scene.agent(
        {
          ports,
          bind_addr: "0.0.0.0",
          client_addr: "0.0.0.0",
          advertise_addr: "10.1.0.5",
          advertise_addr_wan: "fd00::5",
        },
        scene.isolated(ethernet("10.1.0.5/24", "10.1.0.6/24", "fd00::5/64 nodad") + idleBridge),
      );
      return inside(
        scene,
        agent,
        `${startContainer}; ip addr add 10.1.0.7/24 dev eth0
        ${probeFromContainer} dns,10.1.0.5 dns,10.1.0.6 dns,10.1.0.7 tcp,10.1.0.5,8300
        ${probe} tcp,fd00::5,8300 tcp,fd00::5,8302 ping,10.1.0.5 tcp,fd00::5,8500`,
      );
    },
    want: [...dualStack, "closed"],
    consul: [...dualStack, "open"],
  },
  {
    name: "IPv6 only: the address is detected, and DNS replies from each one",
    needs: "namespaces",
    observe: async (scene) => {
      const agent = await scene.agent(
        { ports, bind_addr: "::", client_addr: "::" },
        scene.isolated(ethernet("3fff::5/64 nodad", "fd00::5/64 nodad")),
      );
      const replies = await inside(
        scene,
        agent,
        `${probe} dns,3fff::5,fd00::5 dns,fd00::5,3fff::5 ping,3fff::5`,
      );
      return [/Cluster Addr: (\S+)/u.exec(agent.output())?.[1], ...replies];
    },
    want: ["3fff::5", "3fff::5", "fd00::5", "ack"],
  },
  {
    name: "each listener binds its own address and port, also on an idle docker0 or a label",
    needs: "namespaces",
    observe: async (scene) => {
      const agent = await scene.agent(
        {
          // Consul takes the idle bridge for the private address.
          bind_addr: isConsul ? "10.1.0.5" : "{{ GetPrivateIP }}",
          serf_lan: "127.0.0.2",
          serf_wan: "127.0.0.3",
          addresses: {
            dns: '127.0.0.4 {{ GetInterfaceIP "docker0" }}',
            http: '{{ GetInterfaceIPs "^lo$" }}',
            https: "127.0.0.5",
            grpc: "127.0.0.6",
            grpc_tls: "127.0.0.7",
          },
          ports: { server: 1, serf_lan: 2, serf_wan: 3, dns: 4, https: 5, grpc: 6, grpc_tls: 7, http: 8 },
        },
        scene.isolated(
          `${ethernet("10.1.0.5/24")}${idleBridge}; ip addr add 10.2.0.1/32 dev lo label lo:vip`,
        ),
      );
      return listeners(agent);
    },
    want: [
      "10.1.0.5:1",
      "10.2.0.1:8",
      "127.0.0.1:8",
      ...[2, 3, 4, 5, 6, 7].map((n) => `127.0.0.${n}:${n}`),
      "172.17.0.1:4",
    ],
  },
  {
    name: "Unix sockets get their owner and mode, and replace an empty file",
    observe: async (scene) => {
      const [http, grpc] = [scene.path("http"), scene.path("grpc")];
      const [user, group] = socketOwner.map(String);
      scene.write("http", "");
      const server = await freePortRun(2);
      await scene.agent({
        ports: { server, serf_lan: server + 1, serf_wan: -1, dns: -1, grpc_tls: -1 },
        addresses: { http: `unix://${http}`, grpc: `unix://${grpc}` },
        unix_sockets: { user, group, mode: "0640" },
      });
      const self = await fetch("http://localhost/v1/agent/self", { unix: http });
      const { xDS } = (await self.json()) as { xDS: { Port: number } };
      return [
        xDS.Port,
        ...[http, grpc].map((path) => statSync(path)).map(({ uid, gid, mode }) => [uid, gid, mode & 0o777]),
      ];
    },
    want: [-1, socketFile, socketFile],
    consul: [8502, socketFile, socketFile],
  },
];
