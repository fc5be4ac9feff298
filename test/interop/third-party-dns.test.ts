/** Unmodified third-party DNS clients against the agent: dig, dnsmasq and HAProxy, also with its HTTP checks. */
import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { haveProgram } from "../../tools/harness/needs.ts";
import { Daemon, eventually, run } from "../../tools/harness/programs.ts";

const hasDig = haveProgram("dig");
const hasDnsmasq = haveProgram("dnsmasq", ["--version"]) && hasDig;
const hasHaproxy = haveProgram("haproxy");
const timeoutMs = 180_000;

let agent: AgentProcess;

async function put(path: string, body: object): Promise<void> {
  const answer = await fetch(agent.httpUrl + path, { method: "PUT", body: JSON.stringify(body) });
  if (!answer.ok) throw new Error(await answer.text());
}

const instance = (node: string, address: string, service: object): Promise<void> =>
  put("/v1/catalog/register", { Node: node, Address: address, Service: service });

beforeAll(async () => {
  if (!hasDig && !hasHaproxy) return;
  agent = await startAgent(undefined, {
    https: "open",
    extra: ["-hcl", 'dns_config { enable_truncate = true service_ttl { few = "7s" } }'],
  });
  await instance("w1", "10.7.0.1", { Service: "few", Port: 8001, Tags: ["v1"] });
  await instance("w2", "10.7.0.2", { Service: "few", Port: 8002 });
  await put("/v1/catalog/register", { Node: "texts", Address: "10.7.0.3", NodeMeta: { a: 'say "hi"' } });
  for (let index = 0; index < 40; index += 1)
    await instance(`m${index}`, `10.7.1.${index}`, { Service: "many", Port: 9000 + index });
}, timeoutMs);

afterAll(async () => {
  if (hasDig || hasHaproxy) await agent[Symbol.asyncDispose]();
});

/** The lines that dig prints, sorted. */
async function dig(port: number, ...argv: readonly string[]): Promise<readonly string[]> {
  const output = await run("dig", ["@127.0.0.1", "-p", String(port), "+tries=1", "+time=5", ...argv]);
  return output
    .split("\n")
    .filter((line) => line !== "")
    .toSorted();
}

describe.skipIf(!hasDig)("dig", () => {
  const few = "few.service.consul";

  test.each([
    { what: "addresses", argv: [few, "+short"], lines: ["10.7.0.1", "10.7.0.2"] },
    { what: "addresses over TCP", argv: [few, "+tcp", "+short"], lines: ["10.7.0.1", "10.7.0.2"] },
    { what: "addresses without EDNS", argv: [few, "+noedns", "+short"], lines: ["10.7.0.1", "10.7.0.2"] },
    {
      what: "addresses with a small buffer",
      argv: [few, "+bufsize=512", "+short"],
      lines: ["10.7.0.1", "10.7.0.2"],
    },
    { what: "those with a tag", argv: [`v1.${few}`, "+short"], lines: ["10.7.0.1"] },
    {
      what: "ports",
      argv: ["_few._tcp.service.consul", "SRV", "+short"],
      lines: ["1 1 8001 w1.node.dc1.consul.", "1 1 8002 w2.node.dc1.consul."],
    },
    { what: "anything", argv: [few, "ANY", "+short"], lines: ["10.7.0.1", "10.7.0.2"] },
    { what: "a text with quotes", argv: ["texts.node.consul", "TXT", "+short"], lines: ['"a=say \\"hi\\""'] },
    { what: "names of addresses", argv: ["-x", "10.7.0.2", "+short"], lines: ["w2.node.dc1.consul."] },
    { what: "nothing of a missing type", argv: [few, "AAAA", "+short"], lines: [] },
    { what: "name servers", argv: ["consul", "NS", "+short"], lines: ["n1.node.dc1.consul."] },
  ])("shows $what", async ({ argv, lines }) => {
    // Repeats, since later responses come from the cached plan.
    for (let round = 0; round < 3; round += 1) expect(await dig(agent.dnsPort, ...argv)).toEqual([...lines]);
  });

  test("gets names back in the letter case of its query", async () => {
    const lines = await dig(agent.dnsPort, "+noall", "+answer", "FeW.sErViCe.CoNsUl");
    expect(lines.map((line) => line.split(/\s+/u).slice(0, 4).join(" "))).toEqual(
      Array.from({ length: 2 }, () => "FeW.sErViCe.CoNsUl. 7 IN A"),
    );
  });

  test("prints no warnings: EDNS, cookies, flags and sections are well-formed", async () => {
    const output = (await dig(agent.dnsPort, "+bufsize=1232", "gone.service.consul")).join("\n");
    expect(output).toContain("status: NXDOMAIN");
    expect(output).toMatch(/EDNS: version: 0, flags:; udp: 1232/u);
    expect(output).toMatch(/hostmaster\.consul\. \d+ 3600 600 86400 0/u);
    // The only expected warning is that recursion is unavailable.
    expect(output).not.toMatch(/(?:malformed|extra bytes|mismatch)/iu);
  });

  test("retries a truncated response over TCP and gets all records", async () => {
    const cut = await dig(agent.dnsPort, "+ignore", "+noedns", "many.service.consul");
    expect(cut.join("\n")).toMatch(/flags: qr aa tc rd/u);
    expect((await dig(agent.dnsPort, "+noedns", "+short", "many.service.consul")).length).toBe(40);
  });
});

/** Returns the manual's dnsmasq config, with the test agent's port. */
function settingsOfManual(): string {
  const page = readFileSync(join(import.meta.dirname, "../../docs/build/dns.md"), "utf8");
  const settings = /dnsmasq\.d\/\S+ <<'CONF'\n(.*?)CONF/su.exec(page)?.[1] ?? "";
  expect(settings).toContain("#8600");
  return settings.replaceAll("#8600", `#${agent.dnsPort}`);
}

describe.skipIf(!hasDnsmasq)("dnsmasq", () => {
  test("forwards the domain as the manual describes, and shows a change immediately", async () => {
    const port = await freePortRun(1);
    const folder = mkdtempSync(join(tmpdir(), "dnsmasq-"));
    using _folder = { [Symbol.dispose]: () => rmSync(folder, { recursive: true, force: true }) };
    const file = join(folder, "consul.conf");
    writeFileSync(file, settingsOfManual());
    await using forwarder = new Daemon("dnsmasq", () => [
      "--keep-in-foreground",
      `--conf-file=${file}`,
      "--no-resolv",
      "--no-hosts",
      "--pid-file=",
      `--port=${port}`,
      "--listen-address=127.0.0.1",
      "--bind-interfaces",
    ]);
    void forwarder;
    const name = "moved.service.consul";
    await instance("mv", "10.7.2.1", { ID: "moved", Service: "moved", Port: 1 });
    const short = (...argv: readonly string[]): Promise<readonly string[]> => dig(port, "+short", ...argv);
    await eventually(
      () => short(name),
      (lines) => lines.join() === "10.7.2.1",
    );
    expect(await short(name, "SRV")).toEqual(["1 1 1 mv.node.dc1.consul."]);
    expect((await short("many.service.consul", "+noedns")).length).toBe(40);
    expect((await dig(port, "gone.service.consul")).join("\n")).toContain("status: NXDOMAIN");
    await instance("mv", "10.7.2.9", { ID: "moved", Service: "moved", Port: 1 });
    expect(await short(name)).toEqual(["10.7.2.9"]);
    expect(await short("-x", "10.7.2.9")).toEqual(["mv.node.dc1.consul."]);
  }, 180_000);
});

/** Returns the running servers of HAProxy's backend, as `address:port`. */
function serversOf(socketPath: string): Promise<readonly string[]> {
  return new Promise((resolve, reject) => {
    const socket = connect(socketPath);
    let text = "";
    socket.on("data", (piece: Buffer) => void (text += piece.toString()));
    socket.on("error", reject);
    socket.on("close", () => {
      const rows = text.split("\n").filter((line) => /^\d+ few /u.test(line));
      const fields = rows.map((row) => row.split(" "));
      // Column 6: 2 is running; columns 5 and 19: address and port.
      resolve(
        fields
          .filter((row) => row[5] === "2" && row[4] !== "-")
          .map((row) => `${row[4]}:${row[18]}`)
          .toSorted(),
      );
    });
    socket.write("show servers state few\n");
  });
}

describe.skipIf(!hasHaproxy)("HAProxy", () => {
  test("checks the HTTPS port over either protocol", async () => {
    const checks = [
      "check-alpn h2",
      "alpn h2,http/1.1 check-alpn h2,http/1.1",
      "alpn h2,http/1.1 check-alpn http/1.1",
    ];
    const servers = checks.map(
      (settings, at) =>
        `  server s${at} 127.0.0.1:${agent.httpsPort} ssl verify none check inter 200ms ${settings}`,
    );
    const statsPort = await freePortRun(1);
    await using _ = new Daemon("haproxy", (folder) => {
      const file = join(folder, "haproxy.cfg");
      writeFileSync(
        file,
        `defaults
  mode http
  timeout connect 5s
  timeout client 5s
  timeout server 5s
listen agents
  bind 127.0.0.1:${statsPort}
  stats uri /
  option httpchk GET /v1/status/leader
${servers.join("\n")}
`,
      );
      return ["-db", "-f", file];
    });
    const statistics = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${statsPort}/;csv`)).text();
    // A server whose first check has timed out stays down until it has passed twice.
    const passed = await eventually(
      statistics,
      (text) => text.match(/,UP,.*,L7OK,200/gu)?.length === checks.length,
    );
    expect(passed).not.toContain("DOWN");
  }, 180_000);

  test("fills its server template from SRV records and follows a change", async () => {
    const frontPort = await freePortRun(1);
    await using proxy = new Daemon("haproxy", (folder) => {
      const file = join(folder, "haproxy.cfg");
      writeFileSync(
        file,
        `global
  stats socket ${join(folder, "haproxy.sock")} level admin
defaults
  mode tcp
  timeout connect 1s
  timeout client 5s
  timeout server 5s
resolvers proconsul
  nameserver one 127.0.0.1:${agent.dnsPort}
  accepted_payload_size 16384
  timeout resolve 200ms
  timeout retry 200ms
  hold valid 200ms
  hold obsolete 0s
frontend front
  bind 127.0.0.1:${frontPort}
  default_backend few
backend few
  server-template web 4 _few._tcp.service.consul resolvers proconsul resolve-prefer ipv4 init-addr none
`,
      );
      return ["-db", "-f", file];
    });
    const servers = (): Promise<readonly string[]> => serversOf(join(proxy.folder, "haproxy.sock"));
    await eventually(servers, (found) => found.join() === "10.7.0.1:8001,10.7.0.2:8002");
    await instance("w3", "10.7.0.33", { Service: "few", Port: 8003 });
    await eventually(servers, (found) => found.join() === "10.7.0.1:8001,10.7.0.2:8002,10.7.0.33:8003");
    await put("/v1/catalog/deregister", { Node: "w3" });
    await eventually(servers, (found) => found.join() === "10.7.0.1:8001,10.7.0.2:8002");
  }, 180_000);
});
