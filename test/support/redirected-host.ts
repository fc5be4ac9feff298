/**
 * Runs `connect redirect-traffic` and prints, as JSON, which listener answers each connection. Run as root in a new
 * network namespace. The argument is the user to exclude.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { program } from "../../tools/harness/program.ts";
import { run } from "../../tools/harness/programs.ts";

const [, , excludedUser = ""] = process.argv;

// A second namespace is the source of inbound connections. It ends with this process, which holds its input.
const other = spawn("unshare", ["--net", "sh", "-c", "echo ready; exec cat"], { stdio: "pipe" });
await once(other.stdout, "data");
const inOther = ["nsenter", `--net=/proc/${other.pid}/ns/net`];
const exec = ([name = "", ...argv]: readonly string[]): Promise<string> => run(name, argv);
for (const argv of [
  "ip link set lo up".split(" "),
  `ip link add near type veth peer name far netns ${other.pid}`.split(" "),
  "ip address add 10.0.0.1/24 dev near".split(" "),
  "ip address add 10.0.0.3/24 dev near".split(" "),
  "ip link set near up".split(" "),
  [...inOther, ..."ip address add 10.0.0.2/24 dev far".split(" ")],
  [...inOther, ..."ip link set far up".split(" ")],
])
  await exec(argv);

const ports = { outbound: 15_001, inbound: 20_000, dns: 8_600, app: 80, excluded: 81 };
const servers = Object.entries(ports).map(([name, port]) =>
  Bun.serve({ hostname: "0.0.0.0", port, fetch: () => new Response(name) }),
);
await run(program, [
  "connect",
  "redirect-traffic",
  `-netns=/proc/${process.pid}/ns/net`,
  "-proxy-uid=1234",
  "-proxy-inbound-port=20000",
  "-consul-dns-port=8600",
  "-exclude-inbound-port=81",
  "-exclude-outbound-port=81:82",
  "-exclude-outbound-cidr=10.0.0.3/32",
  `-exclude-uid=${excludedUser}`,
]);

const get = (address: string, as: readonly string[] = []): Promise<string> =>
  exec([
    ...as,
    "curl",
    "--silent",
    "--show-error",
    "--noproxy",
    "*",
    "--max-time",
    "30",
    `http://${address}`,
  ]);
const user = (id: number): readonly string[] => ["setpriv", `--reuid=${id}`, "--clear-groups"];
console.log(
  JSON.stringify({
    outbound: await get("10.0.0.1:80"),
    loopback: await get("127.0.0.1:80"),
    dns: await get("127.0.0.1:53"),
    excludedPort: await get("10.0.0.1:81"),
    excludedNetwork: await get("10.0.0.3:80"),
    proxyUser: await get("10.0.0.1:80", user(1_234)),
    excludedUser: await get("10.0.0.1:80", user(65_534)),
    inbound: await get("10.0.0.1:80", inOther),
    excludedInbound: await get("10.0.0.1:81", inOther),
    usesNft: (await run("nft", ["list", "tables"])).includes("consul_tproxy"),
  }),
);
other.stdin.end();
await Promise.all(servers.map((server) => server.stop(true)));
