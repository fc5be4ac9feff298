/**
 * A mesh whose client uses a transparent proxy. Run as root in new network and mount namespaces. Prints the client's
 * responses as JSON.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { establishPeering } from "../../tools/harness/peered-meshes.ts";
import { Mesh } from "../../tools/harness/mesh.ts";
import { program } from "../../tools/harness/program.ts";
import { eventually, run } from "../../tools/harness/programs.ts";

const [, , ...envoys] = process.argv;
/** Any uid except that of the proxies, whose traffic is not redirected. */
const nobody = 65_534;

/** Fetches `url` as an ordinary user with no proxy settings. Rejects on failure. */
function send(url: string): Promise<string> {
  const argv = [
    `--reuid=${nobody}`,
    "--clear-groups",
    "curl",
    "--silent",
    "--show-error",
    "--fail",
    "--max-time",
    "5",
  ];
  return run("setpriv", [...argv, url]);
}

/** Local address that simulates an external destination. */
const outsideAddress = "10.0.0.9";
const folder = mkdtempSync(join(tmpdir(), "transparent-"));
const names = join(folder, "resolv.conf");
writeFileSync(names, "nameserver 127.0.0.1\n");
// Nothing leaves the namespace, but connecting needs a default route.
for (const argv of [
  ["ip", "link", "set", "lo", "up"],
  ["ip", "link", "add", "out", "type", "bridge"],
  ["ip", "address", "add", "10.0.0.1/8", "dev", "out"],
  ["ip", "address", "add", outsideAddress, "dev", "out"],
  ["ip", "link", "set", "out", "up"],
  ["ip", "route", "add", "default", "dev", "out"],
  ["mount", "--bind", names, "/etc/resolv.conf"],
])
  await run(argv[0] ?? "", argv.slice(1));
const outside = Bun.serve({ hostname: outsideAddress, port: 0, fetch: () => new Response("from outside") });
const mesh = new Mesh(envoys);
const east = new Mesh(envoys);
try {
  await mesh.startAgent();
  await east.startAgent();
  await east.addGateway("mesh", "gate");
  await east.add({ name: "shop" });
  const Services = [{ Name: "shop", Consumers: [{ Peer: "west" }] }];
  await east.api("/config", { Kind: "exported-services", Name: "default", Services });
  await establishPeering(mesh, east);
  await mesh.api("/config", { Kind: "service-defaults", Name: "web", Mode: "transparent" });
  await mesh.add({ name: "web" });
  await mesh.add({ name: "db" });
  await mesh.api("/namespace", { Name: "a" });
  await mesh.add({ name: "db", id: "db-a", namespace: "a" });
  await mesh.api("/config", {
    Kind: "service-defaults",
    Name: "far",
    Protocol: "tcp",
    Destination: { Addresses: [outsideAddress], Port: outside.port },
  });
  await mesh.api("/config", { Kind: "terminating-gateway", Name: "out", Services: [{ Name: "far" }] });
  await mesh.addGateway("terminating", "out");
  const agent = [
    `-http-addr=${mesh.httpUrl}`,
    "-consul-dns-ip=127.0.0.1",
    `-consul-dns-port=${mesh.dnsPort}`,
  ];
  await run(program, ["connect", "redirect-traffic", ...agent, "-proxy-uid=0", "-proxy-id=web-proxy"]);
  const service = await eventually(
    () => send("http://db.virtual.consul"),
    () => true,
  );
  // Until the proxy learns of the gateway, it passes the connection through directly.
  const far = await eventually(
    async () => {
      const response = await send(`http://${outsideAddress}:${outside.port}`);
      return (await mesh.counter("out", /^tcp\..*downstream_cx_total$/u)) > 0 ? response : "";
    },
    (response) => response !== "",
  );
  const beyond = await eventually(
    () => send("http://shop.virtual.east.consul"),
    () => true,
  );
  const namesake = await eventually(
    () => send("http://db.virtual.a.ns.consul"),
    () => true,
  );
  console.log(JSON.stringify({ service, far, beyond, namesake }));
} finally {
  await east[Symbol.asyncDispose]();
  await mesh[Symbol.asyncDispose]();
  await outside.stop(true);
  rmSync(folder, { recursive: true, force: true });
}
