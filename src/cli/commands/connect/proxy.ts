/** Runs the built-in proxy, as a sidecar or for local development. */
import type { HttpClient } from "../../../client/http/http-client.ts";
import { toRecord } from "../../../client/json/shape.ts";
import { DecodeError, messageOf } from "../../../lib/errors.ts";
import { boolFlag, deprecated, listFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { bindAddressHeader } from "../../../domain/well-known-names.ts";
import { hostPort, parseHostPort, type NetAddress } from "../../../lib/net.ts";
import { Interrupts } from "../../child.ts";
import { clientFlags, connect, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, type CommandContext } from "../../command.ts";
import { maintainRegistration } from "../../l4-proxy/heartbeat.ts";
import { follow } from "../../l4-proxy/identity.ts";
import { L4Proxy, type L4ProxyDeps } from "../../l4-proxy/l4-proxy.ts";
import { parseLogLevel, proxyLog } from "../../l4-proxy/log.ts";
import {
  publicListenerAt,
  parseUpstream,
  planOfService,
  upstreamText,
  type L4Plan,
} from "../../l4-proxy/plan.ts";
import { warnOfOtherDatacenter } from "../../own-datacenter.ts";
import { sidecarOf } from "../../proxy-start/registration.ts";

const flags = {
  ...clientFlags,
  ...tenancyFlags,
  ...serverFlags,
  "sidecar-for": stringFlag(
    "ID of the local service that the proxy is the sidecar for. The environment variable is CONNECT_SIDECAR_FOR.",
  ),
  "proxy-id": stringFlag(
    "ID of the proxy on this agent, where a service has several. The environment variable is CONNECT_PROXY_ID.",
  ),
  service: stringFlag("Name of the service that the proxy represents; needs no registration."),
  upstream: listFlag(
    "Upstream to expose on a local port, as NAME:PORT or NAME:ADDRESS:PORT; NAME.query for a prepared query. Only with -service. May be given several times.",
  ),
  listen: stringFlag(
    "Address of the public listener, as ADDRESS:PORT. Only with -service and -service-addr.",
  ),
  "service-addr": stringFlag("Address of the local service, as ADDRESS:PORT."),
  register: boolFlag("Registers the proxy while it runs. Only with -service and -listen."),
  "register-id": stringFlag("Suffix of the ID to register, for services with several proxies."),
  "log-level": stringFlag("Log level: trace, debug, info, warn or error.", {
    initial: "INFO",
  }),
  "log-json": boolFlag("Writes log lines as JSON."),
  "pprof-addr": deprecated(stringFlag("Means nothing.")),
};
type Context = CommandContext<typeof flags>;

export const connectProxyCommand = defineCommand({
  usage: "connect proxy [options]",
  writes: "cluster",
  about: `Runs the built-in L4 proxy until interrupted.

    $ {program} connect proxy -sidecar-for web
    $ {program} connect proxy -service laptop -upstream db:5432

It encrypts connections with mTLS and enforces intentions. L7 routes and intentions require Envoy. The token
must have service:write for the service.`,
  flags,
  run: async (context) => {
    const { flags: given, host, args, out } = context;
    if (args.length > 0) throw new CommandFailure("Should have no non-flag arguments.");
    const least = parseLogLevel(given["log-level"]);
    if (least === undefined) {
      throw new CommandFailure(
        `Invalid log level: ${given["log-level"]}. Valid log levels are: trace, debug, info, warn, error`,
      );
    }
    const client = await connect(context);
    host.treatOutputAsLog();
    using interrupts = new Interrupts(host);
    const signal = interrupts.stop;
    const log = proxyLog({ clock: host.clock, least, isJson: given["log-json"], write: out });
    const random = (limit: number): number =>
      host.randomBytes(4).reduce((number, byte) => number * 256 + byte, 0) % limit;
    out("Consul Connect proxy starting...");
    const deps = { client, clock: host.clock, net: host.mesh, log, signal, random };
    const id = await idOf(context, client);
    const done = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    await Promise.all([done, id === "" ? runFlags(context, deps) : runRegistered(context, deps, id)]);
    out("Consul Connect proxy shutdown");
    return 0;
  },
});

async function idOf({ flags: given, host }: Context, client: HttpClient): Promise<string> {
  const id = given["proxy-id"] || (host.env["CONNECT_PROXY_ID"] ?? "");
  const service = given["sidecar-for"] || (host.env["CONNECT_SIDECAR_FOR"] ?? "");
  return id === "" && service !== "" ? sidecarOf(client, service) : id;
}

/** Configures the proxy from its registration and watches it for changes. */
async function runRegistered({ out }: Context, deps: L4ProxyDeps, id: string): Promise<void> {
  out(`Configuration mode: Agent API\n          Proxy ID: ${id}`);
  let proxy: L4Proxy | undefined;
  let service = "";
  follow(deps, { kind: "agent_service", serviceId: id }, (view, header) => {
    try {
      const { plan, problems } = planOfService(toRecord(view), header?.(bindAddressHeader.toLowerCase()));
      for (const problem of problems) deps.log("error", problem);
      if (service !== "" && plan.service !== service) {
        return deps.log("error", "the proxy now belongs to another service: restart it", {
          service: plan.service,
        });
      }
      service = plan.service;
      proxy ??= new L4Proxy(service, deps);
      void proxy.follow(plan);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      deps.log("error", messageOf(error), { service_id: id });
    }
  });
}

/** Configures the proxy from flags only. */
async function runFlags(context: Context, deps: L4ProxyDeps): Promise<void> {
  const { flags: given, out } = context;
  const plan = planOfFlags(given);
  out(`Configuration mode: Flags\n           Service: ${plan.service}`);
  for (const one of plan.upstreams) out(`          Upstream: ${upstreamText(one)}`);
  const { inboundListener } = plan;
  const publicListener =
    inboundListener === undefined
      ? "Disabled"
      : `${hostPort(inboundListener.at)} => ${hostPort(inboundListener.service)}`;
  out(`   Public listener: ${publicListener}`);
  void new L4Proxy(plan.service, deps).follow(plan);
  if (!given.register) return;
  if (inboundListener === undefined) {
    throw new CommandFailure(
      "Failed initializing registration: -register may only be specified with -service and -listen",
    );
  }
  await warnOfOtherDatacenter(context, deps.client, "register a proxy");
  await maintainRegistration(deps, {
    service: plan.service,
    idSuffix: given["register-id"],
    at: inboundListener.at,
  });
}

/** Throws `CommandFailure`. */
function planOfFlags(given: Context["flags"]): L4Plan {
  const fail = (reason: string): never => {
    throw new CommandFailure(`Error preparing configuration: ${reason}`);
  };
  const addressOf = (flag: "listen" | "service-addr"): NetAddress =>
    parseHostPort(given[flag]) ?? fail(`-${flag} must be ADDRESS:PORT, not ${JSON.stringify(given[flag])}`);
  if (given.service === "") {
    fail("-service or -proxy-id must be specified.");
  }
  if (given.listen !== "" && given["service-addr"] === "") {
    fail("-service-addr must be specified with -listen: it names the listener's destination.");
  }
  try {
    return {
      service: given.service,
      inboundListener:
        given.listen === "" ? undefined : publicListenerAt(addressOf("listen"), addressOf("service-addr")),
      upstreams: given.upstream.map(parseUpstream),
    };
  } catch (error) {
    if (!(error instanceof DecodeError)) throw error;
    return fail(error.message);
  }
}
