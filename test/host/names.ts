/** Rows on name servers and recursors. */
import { Resolver } from "node:dns/promises";
import { join } from "node:path";
import { program } from "../../tools/harness/program.ts";
import { nameServers, serveNames } from "./name-server.ts";
import { happens, type Row } from "./scene.ts";

const setup = `
  conf=$(readlink -m /etc/resolv.conf)
  case $conf in /run/*) mkdir -p "\${conf%/*}"; touch "$conf" ;; esac
  mount --bind resolv.conf "$conf"
  '${process.execPath}' '${join(import.meta.dirname, "name-server.ts")}' &
  until [ -e serving ]; do sleep 0.02; done`;

function badFirst(what: string, servers: readonly string[]): Row {
  return {
    name: `a check, a join and the CLI resolve names behind name servers that ${what}`,
    needs: "namespaces",
    observe: async (scene) => {
      const lines = [...servers, nameServers.good].map((address) => `nameserver ${address}\n`);
      scene.write("resolv.conf", `${lines.join("")}search example.test\noptions timeout:1\n`);
      const cli = [program, "info", "-http-addr=cli.example.test:8500"];
      const agent = await scene.agent(
        {
          ports: { dns: 53 },
          retry_join: ["server.example.test"],
          checks: [{ name: "web", tcp: "web:8500", interval: "1s" }],
          watches: [{ type: "nodes", args: ["sh", "-c", '"$@" >>cli', "sh", ...cli] }],
        },
        scene.isolated(setup),
      );
      return {
        check: await happens(() => /check=web status=passing/u.test(agent.output())),
        join: await happens(() => agent.output().includes("(LAN) joined")),
        cli: await happens(() => scene.read("cli") !== ""),
      };
    },
    want: { check: true, join: true, cli: true },
  };
}

export const nameRows: readonly Row[] = [
  badFirst("are the agent itself, or fail", ["127.0.0.1", nameServers.SERVFAIL]),
  badFirst("are silent, or down", [nameServers.silent, "127.0.0.57"]),
  {
    name: "the timeout of a site excludes the wait for a silent first name server",
    needs: "namespaces",
    observe: async (scene) => {
      const { silent, good } = nameServers;
      scene.write("resolv.conf", `nameserver ${silent}\nnameserver ${good}\noptions timeout:5\n`);
      scene.write("sites.hcl", 'site "a" { address = "http://a.example.test:8500" }');
      const cli = [
        program,
        "sites",
        "each",
        "-sites=sites.hcl",
        "-timeout=4s",
        "--",
        "catalog",
        "datacenters",
      ];
      const script = '"$@" >&2; echo $? >>exit';
      const watches = [{ type: "key", key: "absent", args: ["sh", "-c", script, "sh", ...cli] }];
      await scene.agent({ ports: { http: 8500 }, watches }, scene.isolated(setup));
      await happens(() => scene.read("exit").includes("\n"));
      return scene.read("exit").split("\n")[0];
    },
    want: "0",
  },
  {
    name: "all that sends credentials waits for a slow first name server, as other programs do",
    needs: "namespaces",
    observe: async (scene) => {
      scene.write("resolv.conf", `nameserver ${nameServers.slow}\nnameserver ${nameServers.public}\n`);
      const probe = [process.execPath, join(import.meta.dirname, "reached-addresses.ts")];
      const watches = [{ type: "key", key: "absent", args: ["sh", "-c", '"$@" >>reached', "sh", ...probe] }];
      await scene.agent({ watches }, scene.isolated(setup));
      await happens(() => scene.read("reached").includes("\n"));
      return scene.read("reached").split("\n")[0];
    },
    want: '["127.0.0.1"]',
  },
  {
    name: "recursors that refuse or are silent cost no lookup, also with over 512 pending",
    observe: async (scene) => {
      const servers = await Promise.all(
        (["REFUSED", "silent", "good"] as const).map((kind) => serveNames(kind)),
      );
      using _ = { [Symbol.dispose]: () => servers.forEach((server) => server.close()) };
      const recursors = servers.map((server) => `127.0.0.1:${server.address().port}`);
      const agent = await scene.agent({ recursors, dns_config: { recursor_timeout: "1s" } });
      const resolver = new Resolver();
      resolver.setServers([`127.0.0.1:${agent.dnsPort}`]);
      const lookups: Promise<string>[] = [];
      for (let count = 0; count < 700; count += 1) {
        lookups.push(resolver.resolve4(`n${count}.example.test`).then(String, String));
        // Keeps pace with the agent, so that no socket buffer overflows.
        if (count % 20 === 0) await agent.log("pace");
      }
      return [...new Set(await Promise.all(lookups))];
    },
    want: ["127.0.0.1"],
  },
];
