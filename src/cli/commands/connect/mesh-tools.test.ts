/** `connect redirect-traffic`, `troubleshoot upstreams` and `troubleshoot proxy`. */
import { describe, expect, test } from "bun:test";
import type { ChildSpec } from "../../host.ts";
import {
  runFake,
  type FakeOutcome,
  type FakeReply,
  type FakeWorld,
  type SentRequest,
} from "../../testing/fake-host.ts";

describe("connect redirect-traffic", () => {
  /** Runs the command with a fake iptables and returns the rules. */
  async function rules(argv: readonly string[], world: FakeWorld = {}): Promise<readonly string[]> {
    const ran: string[] = [];
    const child = ({
      argv: words,
    }: ChildSpec): { readonly ended: Promise<{ kind: "exit"; code: number }> } => {
      ran.push(words.join(" "));
      return { ended: Promise.resolve({ kind: "exit", code: 0 }) };
    };
    const outcome = await runFake(["connect", "redirect-traffic", ...argv], { ...world, child });
    expect(outcome).toMatchObject({ exit: 0, stderr: "" });
    return ran;
  }

  test("redirects traffic to the given ports", async () => {
    const ran = await rules([
      "-proxy-uid=99",
      "-proxy-inbound-port=20000",
      "-consul-dns-port=8600",
      "-netns=/run/netns/a",
      "-exclude-inbound-port=22",
      "-exclude-outbound-cidr=10.0.0.0/8",
      "-exclude-uid=7",
    ]);
    const all = "nsenter --net=/run/netns/a -- iptables -t nat ";
    expect(ran.every((line) => line.startsWith(all))).toBe(true);
    expect(ran.map((line) => line.slice(all.length))).toEqual([
      "-N CONSUL_PROXY_INBOUND",
      "-N CONSUL_PROXY_IN_REDIRECT",
      "-N CONSUL_PROXY_OUTPUT",
      "-N CONSUL_PROXY_REDIRECT",
      "-N CONSUL_DNS_REDIRECT",
      "-A CONSUL_PROXY_REDIRECT -p tcp -j REDIRECT --to-port 15001",
      "-A CONSUL_DNS_REDIRECT -p udp -d 127.0.0.1 --dport 53 -j DNAT --to-destination 127.0.0.1:8600",
      "-A CONSUL_DNS_REDIRECT -p tcp -d 127.0.0.1 --dport 53 -j DNAT --to-destination 127.0.0.1:8600",
      "-A OUTPUT -p udp -d 127.0.0.1 --dport 53 -j CONSUL_DNS_REDIRECT",
      "-A OUTPUT -p tcp -d 127.0.0.1 --dport 53 -j CONSUL_DNS_REDIRECT",
      "-A OUTPUT -p tcp -j CONSUL_PROXY_OUTPUT",
      "-A CONSUL_PROXY_OUTPUT -m owner --uid-owner 99 -j RETURN",
      "-A CONSUL_PROXY_OUTPUT -d 127.0.0.1/32 -j RETURN",
      "-A CONSUL_PROXY_OUTPUT -j CONSUL_PROXY_REDIRECT",
      "-I CONSUL_PROXY_OUTPUT -d 10.0.0.0/8 -j RETURN",
      "-I CONSUL_PROXY_OUTPUT -m owner --uid-owner 7 -j RETURN",
      "-A CONSUL_PROXY_IN_REDIRECT -p tcp -j REDIRECT --to-port 20000",
      "-A PREROUTING -p tcp -j CONSUL_PROXY_INBOUND",
      "-A CONSUL_PROXY_INBOUND -p tcp -j CONSUL_PROXY_IN_REDIRECT",
      "-I CONSUL_PROXY_INBOUND -p tcp --dport 22 -j RETURN",
    ]);
  });

  test("falls back to iptables if nft fails, and never puts text of a flag into its script", async () => {
    const programs = async (...more: readonly string[]): Promise<readonly string[]> => {
      const ran = new Set<string>();
      const argv = ["connect", "redirect-traffic", "-proxy-uid=99", "-proxy-inbound-port=1", ...more];
      const { exit } = await runFake(argv, {
        outputs: { "nft --version": "nftables v1" },
        child: ({ argv: [name = ""] }) => {
          ran.add(name);
          return { ended: Promise.resolve({ kind: "exit", code: name === "nft" ? 1 : 0 }) };
        },
      });
      expect(exit).toBe(0);
      return [...ran];
    };
    expect(await programs("-exclude-outbound-cidr=fd00::/8")).toEqual(["nft", "iptables"]);
    for (const flag of ["uid", "inbound-port", "outbound-port", "outbound-cidr"]) {
      expect(await programs(`-exclude-${flag}=1; flush ruleset`)).toEqual(["iptables"]);
    }
  });

  /** Runs the command with an iptables that fails the lines that match. */
  async function failing(pattern: RegExp): Promise<FakeOutcome & { readonly ran: readonly string[] }> {
    const ran: string[] = [];
    const flags = [
      "-proxy-uid=99",
      "-proxy-inbound-port=1",
      "-netns=/a",
      "-exclude-outbound-port=2",
      "-exclude-uid=x",
    ];
    const outcome = await runFake(["connect", "redirect-traffic", ...flags], {
      child: ({ argv }) => {
        ran.push(argv.join(" "));
        return { ended: Promise.resolve({ kind: "exit", code: pattern.test(argv.join(" ")) ? 2 : 0 }) };
      },
    });
    return { ...outcome, ran };
  }

  test.each([/owner x/u, /-N CONSUL_PROXY_OUTPUT/u, /-N/u])(
    "a failure at %p reverses only the earlier commands",
    async (pattern) => {
      const { exit, stderr, ran } = await failing(pattern);
      const failedAt = ran.findIndex((line) => pattern.test(line));
      const reversed = ran
        .slice(0, failedAt)
        .map((line) => line.replace("-N", "-X").replace(/ -[AI] /u, " -D "));
      expect(ran.slice(failedAt + 1)).toEqual(reversed.toReversed());
      expect([exit, stderr.trimEnd().split("\n")]).toEqual([
        1,
        [expect.stringContaining(`${ran[failedAt]}, err`)],
      ]);
    },
  );

  test("a failed reversal follows the first error, and does not stop the others", async () => {
    const { stderr, ran } = await failing(/owner x|-D OUTPUT/u);
    expect(stderr).toMatch(/^.*owner x.*\n.*remain.*\n.*-D OUTPUT -p tcp -j CONSUL_PROXY_OUTPUT\n$/u);
    expect(ran.at(-1)).toEndWith("-X CONSUL_PROXY_INBOUND");
  });

  test("a bug during the reversal is not taken for a failed command", async () => {
    const outcome = runFake(["connect", "redirect-traffic", "-proxy-uid=99", "-proxy-inbound-port=1"], {
      child: ({ argv }) => ({
        ended: argv.includes("-X")
          ? Promise.reject(new TypeError("a bug"))
          : Promise.resolve({ kind: "exit", code: argv.includes("-N") ? 0 : 2 }),
      }),
    });
    expect(await outcome.then(({ stderr }) => stderr, String)).toContain("a bug");
  });

  const service = {
    Port: 21_000,
    Proxy: {
      DestinationServiceName: "web",
      Config: { bind_port: "20001", envoy_stats_bind_addr: "0.0.0.0:1239" },
      TransparentProxy: { OutboundListenerPort: 15_002 },
      Expose: { Checks: true, Paths: [{ ListenerPort: 8_080 }] },
    },
  };
  const checks = { a: { ExposedPort: 21_500 }, b: {} };

  test("takes the ports of a proxy from its registration", async () => {
    const respond = ({ target }: SentRequest): { readonly body: string } => ({
      body: JSON.stringify(target.startsWith("/v1/agent/service/") ? service : checks),
    });
    const ran = (await rules(["-proxy-uid=99", "-proxy-id=web-proxy"], { respond })).join("\n");
    expect(ran).toContain("-A CONSUL_PROXY_IN_REDIRECT -p tcp -j REDIRECT --to-port 20001");
    expect(ran).toContain("-A CONSUL_PROXY_REDIRECT -p tcp -j REDIRECT --to-port 15002");
    expect(Array.from(ran.matchAll(/--dport (\d+) -j RETURN/gu), ([, port]) => port)).toEqual([
      "1239",
      "8080",
      "21500",
    ]);
  });

  test("asks the catalog for a proxy of another node", async () => {
    const respond = ({ target }: SentRequest): { readonly body: string } => {
      expect(target).toBe(
        "/v1/catalog/node-services/n2?filter=ID+%3D%3D+%22web-proxy%22&merge-central-config=",
      );
      return { body: JSON.stringify({ Services: [service] }) };
    };
    const ran = await rules(["-proxy-uid=99", "-proxy-id=web-proxy", "-node-name=n2"], { respond });
    expect(ran.join("\n")).toContain("--to-port 20001");
  });

  test.each([
    [[], "-proxy-uid is required"],
    [["-proxy-uid=1"], "either -proxy-id or -proxy-inbound-port are required"],
    [["-proxy-uid=1", "-proxy-id=a", "-proxy-inbound-port=1"], "cannot be provided together with -proxy-id"],
    [
      ["-proxy-uid=1", "-proxy-inbound-port=1"],
      "failed to run command: iptables -t nat -N CONSUL_PROXY_INBOUND",
    ],
  ])("%j fails", async (argv, stderr) => {
    const outcome = await runFake(["connect", "redirect-traffic", ...argv]);
    expect(outcome.exit).toBe(1);
    expect(outcome.stderr).toContain(stderr);
  });
});

describe("troubleshoot", () => {
  const type = (name: string): { readonly "@type": string } => ({
    "@type": `type.googleapis.com/envoy.${name}`,
  });
  const listener = (name: string, chain: object): object => ({
    name,
    active_state: { listener: { filter_chains: [chain] } },
  });
  const tcp = { typed_config: { ...type("TcpProxy"), cluster: "backend.dc1" } };
  const http = { typed_config: { ...type("HttpConnectionManager"), rds: { route_config_name: "api" } } };
  const weighted = { weighted_clusters: { clusters: [{ name: "api-v1" }, { name: "api-v2" }] } };
  const dump = {
    configs: [
      {
        ...type("admin.v3.ListenersConfigDump"),
        dynamic_listeners: [
          listener("public_listener:0.0.0.0:21000", { filters: [tcp] }),
          listener("backend:127.0.0.1:9191", { filters: [tcp] }),
          listener("outbound_listener:127.0.0.1:15001", {
            filter_chain_match: { prefix_ranges: [{ address_prefix: "240.0.0.1" }] },
            filters: [http],
          }),
        ],
      },
      {
        ...type("admin.v3.RoutesConfigDump"),
        dynamic_route_configs: [
          { route_config: { name: "api", virtual_hosts: [{ routes: [{ route: weighted }] }] } },
        ],
      },
      {
        ...type("admin.v3.ClustersConfigDump"),
        dynamic_active_clusters: [
          { cluster: { name: "backend.dc1" } },
          { cluster: { name: "api-v1", cluster_type: { typed_config: { clusters: ["a", "b"] } } } },
          { cluster: { name: "api-v2" } },
        ],
      },
    ],
  };
  const up = [{ health_status: { eds_health_status: "HEALTHY" } }];
  const pages: Readonly<Record<string, unknown>> = {
    "/config_dump": dump,
    "/certs": { certificates: [{ cert_chain: [{ expiration_time: "2999-01-01T00:00:00Z" }] }] },
    "/clusters": {
      cluster_statuses: [
        { name: "backend.dc1", host_statuses: up },
        { name: "b", host_statuses: up },
        { name: "api-v2", host_statuses: [{ health_status: { eds_health_status: "UNHEALTHY" } }] },
      ],
    },
    "/stats": { stats: [{ name: "x", value: 0 }] },
  };

  const send = (
    argv: readonly string[],
    changed: Readonly<Record<string, unknown>> = {},
  ): Promise<FakeOutcome> =>
    runFake(["troubleshoot", ...argv], {
      respond: ({ target }) => ({
        body: JSON.stringify({ ...pages, ...changed }[target.replace(/\?.*$/u, "")]),
      }),
    });

  test("upstreams lists names and addresses", async () => {
    const { stdout, opened } = await send(["upstreams", "-envoy-admin-endpoint=127.0.0.1:19005"]);
    expect(opened).toEqual(["http://127.0.0.1:19005"]);
    expect(stdout).toContain("(explicit upstreams only) (1)\n\n  backend\n");
    expect(stdout).toContain("240.0.0.1  true     api-v1, api-v2\n");
  });

  test("proxy finds nothing wrong with a healthy upstream", async () => {
    const { exit, stdout } = await send(["proxy", "-upstream-envoy-id=backend"]);
    expect(exit).toBe(0);
    expect(stdout).not.toContain(" ! ");
    expect(stdout).toContain(" ✓ Certificates are valid\n");
    expect(stdout).toContain(` ✓ Healthy endpoints for cluster "backend.dc1" for upstream "backend" found\n`);
  });

  test("proxy reports each problem", async () => {
    const routed = await send(["proxy", "-upstream-ip=240.0.0.1"]);
    expect(routed.stdout).toContain(` ✓ Healthy endpoints for aggregate cluster "api-v1"`);
    expect(routed.stdout).toContain(
      ` ! No healthy endpoints for cluster "api-v2" for upstream "240.0.0.1"\n`,
    );
    const unknown = await send(["proxy", "-upstream-envoy-id=other"], {
      "/certs": { certificates: [{ ca_cert: [{ expiration_time: "1969-01-01T00:00:00Z" }] }] },
      "/stats": { stats: [{ value: 2 }, { value: 1 }] },
    });
    expect(unknown.stdout).toContain(" ! CA certificate is expired\n");
    expect(unknown.stdout).toContain(" ! Envoy has 3 rejected configurations\n");
    expect(unknown.stdout).toContain(` ! No listener for upstream "other"\n`);
  });

  test("proxy gives advice for peered services", async () => {
    const cluster = "db.default.east.external.e.consul";
    const filters = [{ typed_config: { ...type("TcpProxy"), cluster } }];
    const configs = [
      {
        ...type("admin.v3.ListenersConfigDump"),
        dynamic_listeners: [listener("db?peer=east:127.0.0.1:9191", { filters })],
      },
      { ...type("admin.v3.ClustersConfigDump"), dynamic_active_clusters: [{ cluster: { name: cluster } }] },
    ];
    const { stdout } = await send(["proxy", "-upstream-envoy-id=db?peer=east"], {
      "/config_dump": { configs },
    });
    expect(stdout).toContain(
      "  -> Check that the peer cluster exports the service and has a healthy mesh gateway\n",
    );
  });

  test.each([
    [["proxy"], {}, "-upstream-envoy-id OR -upstream-ip is required."],
    [["upstreams", "-envoy-admin-endpoint=19000"], {}, `"19000" is not HOST:PORT`],
    [["upstreams"], { respond: () => ({ body: "<html>" }) }, "did not return JSON"],
    [["upstreams"], { respond: () => ({ status: 404 }) }, "returned status 404"],
    [["upstreams"], {}, "unable to get Envoy config dump: cannot connect to Envoy: "],
  ])("%j fails with a reason", async (argv, world, reason) => {
    const outcome = await runFake(["troubleshoot", ...argv], world);
    expect(outcome.exit).toBe(1);
    expect(outcome.stderr).toContain(reason);
  });
});

describe("troubleshoot route", () => {
  const resolver = (Target: string, ...Targets: readonly string[]): object => ({
    Type: "resolver",
    Resolver: { Target, Failover: { Targets } },
  });
  const Chain = {
    Datacenter: "dc1",
    StartNode: "split",
    Nodes: {
      split: {
        Type: "splitter",
        Splits: [
          { Weight: 90, NextNode: "old" },
          { Weight: 10, NextNode: "new" },
        ],
      },
      old: resolver("old", "far"),
      new: resolver("new"),
    },
    Targets: {
      old: { Service: "web", ServiceSubset: "v1", Datacenter: "dc1" },
      new: { Service: "web", ServiceSubset: "v2", Datacenter: "dc1" },
      far: { Service: "web", ServiceSubset: "v1", Datacenter: "dc2" },
    },
  };

  test("shows traffic shares per target", async () => {
    const respond = ({ target }: SentRequest): FakeReply => {
      expect(target).toBe("/v1/discovery-chain/web");
      return { body: JSON.stringify({ Chain }) };
    };
    const { stdout, exit } = await runFake(["troubleshoot", "route", "web"], { respond });
    expect(exit).toBe(0);
    expect(stdout.split("\n")).toEqual([
      "Requests  Weight  Target    Failover",
      "all       90%     web (v1)  web (v1) in dc2",
      "          10%     web (v2)",
      "",
    ]);
  });

  test("requires exactly one service", async () => {
    expect(await runFake(["troubleshoot", "route"], {})).toMatchObject({ exit: 1 });
  });
});
