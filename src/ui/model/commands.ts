/** Builds shell commands equivalent to a page's request. They are safe to paste with any names and contain no token. */
import { shellWord } from "../../lib/text/shell-word.ts";

/** Agent that the commands address. */
export interface CommandTarget {
  /** Such as `http://127.0.0.1:8500`. */
  readonly origin: string;
  /** Datacenter; "" for the agent's own. */
  readonly datacenter: string;
  /** "" or absent for the token's own. */
  readonly namespace?: string;
  /** True if ACLs are enabled. The command then reads the token from the environment. */
  readonly hasTokens: boolean;
}

/** Builds a `curl` command. `path` starts with `/v1/` and is already encoded. */
export function curlCommand(
  { origin, datacenter, namespace, hasTokens }: CommandTarget,
  path: string,
  {
    method,
    json,
    isEndless,
  }: { readonly method?: string; readonly json?: unknown; readonly isEndless?: boolean } = {},
): string {
  // Pins the host to the agent, whatever a link has put into the path.
  const url = new URL(`${origin}/${path.replace(/^\//u, "")}`);
  if (datacenter !== "") url.searchParams.set("dc", datacenter);
  if (namespace) url.searchParams.set("ns", namespace);
  return [
    "curl",
    ...(isEndless === true ? ["-N"] : []),
    ...(method === undefined ? [] : ["-X", method]),
    // Double quotes let the shell expand the variable.
    ...(hasTokens ? ["-H", '"X-Consul-Token: $CONSUL_HTTP_TOKEN"'] : []),
    ...(json === undefined ? [] : ["-d", shellWord(JSON.stringify(json))]),
    shellWord(url.href.replaceAll("'", "%27")),
  ].join(" ");
}

/** A flag and its optional value as one word: `-name=web`. */
type Flag = `-${string}`;

/** Flags alone, or flags and positional arguments. */
type Arguments = readonly Flag[] | { readonly flags?: readonly Flag[]; readonly names: readonly string[] };

/** Builds a CLI command, such as `catalog nodes`. Omits `-http-addr` for the default address. */
export function cliCommand(
  { origin, datacenter, namespace }: CommandTarget,
  command: string,
  given: Arguments = [],
): string {
  // Without `--`, a name such as `-http-addr=…` would be a flag, and send the token elsewhere.
  const words = "names" in given ? [...(given.flags ?? []), "--", ...given.names] : given;
  const target = [
    ...(origin === "http://127.0.0.1:8500" ? [] : [`-http-addr=${origin}`]),
    ...(datacenter === "" ? [] : [`-datacenter=${datacenter}`]),
  ];
  // Unlike the flag, the variable is valid with every command.
  const program = namespace ? `CONSUL_NAMESPACE=${shellWord(namespace)} proconsul` : "proconsul";
  return [program, command, ...[...target, ...words].map(shellWord)].join(" ");
}

/** Address and domain of an agent's DNS listener. */
export interface DnsListener {
  /** Such as `127.0.0.1`. */
  readonly host: string;
  readonly port: number;
  /** Such as `consul`, without a trailing dot. */
  readonly domain: string;
}

/** Returns the DNS name of a service, or undefined if its name is not a valid label. */
export function dnsNameOf(
  service: string,
  {
    domain,
    datacenter,
    namespace = "",
    peer = "",
  }: {
    readonly domain: string;
    readonly datacenter: string;
    readonly namespace?: string;
    readonly peer?: string;
  },
): string | undefined {
  if (!/^[\w-]{1,63}$/u.test(service)) return undefined;
  const tenant = namespace === "" || namespace === "default" ? "" : `${namespace}.ns`;
  const cluster = peer === "" ? datacenter + (datacenter && tenant && ".dc") : `${peer}.peer`;
  return [service, "service", tenant, cluster, domain].filter((part) => part !== "").join(".");
}

/** Returns the DNS name of a node or a prepared query. Neither has a namespace. */
export function lookupNameOf(
  name: string,
  kind: "node" | "query",
  {
    domain,
    datacenter,
    peer,
  }: { readonly domain: string; readonly datacenter: string; readonly peer?: string },
): string {
  return [name, kind, peer ? `${peer}.peer` : datacenter, domain].filter((part) => part !== "").join(".");
}

/** Builds a `dig` command. `dig` has no `--`, so a name that looks like an option or a server is passed with `-q`. */
export function digCommand({ host, port }: DnsListener, name: string, type: "SRV" | "A" = "SRV"): string {
  return `dig @${host} -p ${port} ${/^\w/u.test(name) ? "" : "-q "}${shellWord(name)} ${type}`;
}
