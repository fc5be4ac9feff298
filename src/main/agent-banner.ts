/** The startup banner, printed before the log. Labels and formats match Consul. */
import type { Config } from "../config/config.ts";
import type { BuildInfo } from "../runtime/build-info.ts";

/** Renders the banner, including the line that introduces the log. */
export function agentBanner(config: Config, nodeId: string, build: BuildInfo): string {
  const { addresses, gossip, ports, server } = config;
  const portList = [
    `HTTP: ${ports.http ?? -1}`,
    `HTTPS: ${ports.https ?? -1}`,
    `DNS: ${ports.dns ?? -1}`,
  ].join(", ");
  const rows: readonly (readonly [string, string])[] = [
    ["Version", `'${build.version}' (compatible with Consul ${build.compatibleVersion})`],
    ["Node ID", `'${nodeId}'`],
    ["Node name", `'${config.nodeName}'`],
    ["Datacenter", `'${config.datacenter}' (Segment: '${server ? "<all>" : ""}')`],
    ["Server", `${server} (Bootstrap: ${config.bootstrap})`],
    ["Data", config.dataDir === undefined ? "in memory" : `'${config.dataDir}'`],
    ["Client Addr", `[${addresses.client.join(" ")}] (${portList})`],
    ["Cluster Addr", `${addresses.advertiseLan} (LAN: ${ports.serfLan}, WAN: ${ports.serfWan ?? -1})`],
    ["Gossip Encryption", String(gossip.encryptKey !== undefined)],
    ["ACL Enabled", String(config.acl.enabled)],
  ];
  const lines = rows.map(([name, value]) => `${name.padStart(22)}: ${value}\n`).join("");

  const http = addresses.http[0];
  const url = http?.kind === "tcp" ? `http://${reachable(http)}` : undefined;
  const isDenied = config.acl.enabled && config.acl.defaultPolicy === "deny";
  const tryIt = url === undefined || isDenied ? "" : `==> Try: curl -X PUT -d hello ${url}/v1/kv/greeting\n`;
  const hasUi = url !== undefined && (config.ui.enabled || config.ui.dir !== undefined);
  const openIt = hasUi ? `==> Web UI: ${url}${config.ui.contentPath}\n` : "";

  return `==> Starting Proconsul agent...\n${lines}\n${tryIt}${openIt}==> Log data will now stream in as it occurs:\n\n`;
}

/** Returns an address that a local client can dial, replacing a wildcard with loopback. */
function reachable({ host, port }: { readonly host: string; readonly port: number }): string {
  if (host === "0.0.0.0") return `127.0.0.1:${port}`;
  if (host === "::") return `[::1]:${port}`;
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}
