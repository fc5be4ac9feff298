/** Starts Envoy as the proxy of a service, or as a gateway. */
import { agentRegisterService } from "../../../client/agent/agent.ts";
import type { HttpClient } from "../../../client/http/http-client.ts";
import { clientOf, clientSettings } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail } from "../../command.ts";
import { envoyFlags, noLog, type EnvoyContext } from "../../proxy-start/flags.ts";
import { gatewayRegistration } from "../../proxy-start/gateway-registration.ts";
import { makeBootstrap } from "../../proxy-start/make-bootstrap.ts";
import { gatewayKinds, gatewayOf, sidecarOf } from "../../proxy-start/registration.ts";
import { startEnvoy } from "../../proxy-start/start-envoy.ts";

/** The proxy selected by the command line. */
interface Chosen {
  readonly id: string;
  /** Kind of the gateway; "" for a sidecar. */
  readonly kind: string;
}

export const connectEnvoyCommand = defineCommand({
  usage: "connect envoy [options] [-- pass-through options]",
  writes: "cluster",
  valuesAt: 0,
  about: `Starts Envoy as a sidecar proxy or gateway, configured by the agent over xDS.

    $ {program} connect envoy -sidecar-for web
    $ {program} connect envoy -sidecar-for web -- --log-level debug
    $ {program} connect envoy -gateway ingress -register -service public -address 10.0.0.5:8443

The service and its proxy must be registered. The token must have service:write for the service. Arguments
after -- are passed to Envoy.

Over TLS, Envoy verifies the agent with the CA of -grpc-ca-file or -ca-file. Without one, it uses the
system's CA certificates (or SSL_CERT_FILE), and the agent's certificate must have the host of -grpc-addr or
the name in -tls-server-name. CONSUL_HTTP_SSL_VERIFY=false turns this fallback off, and Envoy then verifies
nothing.`,
  exitCodes: { 0: "success", 1: "error; once Envoy has started, the exit code is Envoy's" },
  flags: envoyFlags,
  run: async (context) => {
    const { flags: given, host, out, err, args } = context;
    checkFlags(given);
    const settings = await clientSettings(context);
    const client = clientOf(context, settings);
    const chosen = await choose(context, client);
    if (given.register) await register(context, client, chosen);
    if (given["admin-access-log-path"] !== noLog) {
      err("-admin-access-log-path is deprecated: configure access logging with proxy-defaults.accessLogs.");
    }
    const bootstrap = await makeBootstrap(context, { client, settings, ...chosen });
    if (given.bootstrap) {
      out(bootstrap);
      return 0;
    }
    return startEnvoy(host, {
      program: given["envoy-binary"] === "" ? "envoy" : given["envoy-binary"],
      args,
      bootstrap,
      checksVersion: !given["ignore-envoy-compatibility"],
      isGateway: chosen.kind !== "",
    });
  },
});

function checkFlags(given: EnvoyContext["flags"]): void {
  const isMesh = given.gateway === "mesh" || given["mesh-gateway"];
  const authority = given["prometheus-ca-file"] + given["prometheus-ca-path"];
  const secrets = [given["prometheus-cert-file"], given["prometheus-key-file"], authority];
  const problems: readonly (readonly [boolean, string])[] = [
    [given["node-name"] !== "" && given["proxy-id"] === "", "'-node-name' requires '-proxy-id'"],
    [
      given["mesh-gateway"] && given.gateway !== "",
      "The mesh-gateway flag is deprecated and cannot be used alongside the gateway flag",
    ],
    [given["expose-servers"] && !isMesh, "'-expose-servers' can only be used for mesh gateways"],
    [given["expose-servers"] && !given.register, "'-expose-servers' requires '-register'"],
    [
      given.gateway !== "" && !Object.hasOwn(gatewayKinds, given.gateway),
      "Gateway must be one of: api, terminating, mesh, or ingress",
    ],
    [given.register && given["node-name"] !== "", "'-register' cannot be used with '-node-name'"],
    [given.register && given.gateway === "" && !isMesh, "Auto-Registration can only be used for gateways"],
    [
      secrets.some((one) => one !== "") && secrets.includes(""),
      "Must provide a CA (-prometheus-ca-file or -prometheus-ca-path), a certificate (-prometheus-cert-file) and a key (-prometheus-key-file) together, or none of them",
    ],
  ];

  const problem = problems.find(([is]) => is)?.[1];
  if (problem !== undefined) throw new CommandFailure(problem);
}

async function choose({ flags: given, host }: EnvoyContext, client: HttpClient): Promise<Chosen> {
  const kind = given["mesh-gateway"] ? "mesh-gateway" : (gatewayKinds[given.gateway] ?? "");
  const id = given["proxy-id"] || (host.env["CONNECT_PROXY_ID"] ?? "");
  if (id !== "") return { id, kind };
  const service = given["sidecar-for"] || (host.env["CONNECT_SIDECAR_FOR"] ?? "");
  if (service !== "") return { id: await sidecarOf(client, service), kind };
  if (kind === "") {
    throw new CommandFailure(
      "No proxy ID specified. One of -proxy-id, -sidecar-for, or -gateway is required",
    );
  }
  if (given.register) return { id: given.service || kind, kind };
  return { id: (await gatewayOf(client, kind)).id, kind };
}

async function register(
  { flags: given, host, out }: EnvoyContext,
  client: HttpClient,
  { id, kind }: Chosen,
): Promise<void> {
  const name = given.service || kind;
  const service = gatewayRegistration(
    {
      id,
      name,
      kind,
      lan: given.address,
      wan: given["wan-address"],
      binds: given["bind-address"],
      exposesServers: given["expose-servers"],
      deregisterAfter: given["deregister-after-critical"],
    },
    host.network,
  );

  await orFail(
    agentRegisterService(client, service),
    (reason) => `Error registering service ${JSON.stringify(name)}: ${reason}`,
  );
  // With -bootstrap, stdout must contain only the Envoy config.
  if (!given.bootstrap) out(`Registered service: ${name}`);
}
