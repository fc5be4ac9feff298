/** Decides how Envoy verifies the agent's gRPC listener, to which it sends its token. */
import type { ClientSettings } from "../../client/http/settings.ts";
import { systemCaPaths } from "../../lib/tls/system-ca.ts";
import type { BootstrapArgs } from "../../mesh/bootstrap/args.ts";
import { CommandFailure, orFail } from "../command.ts";
import type { CliHost } from "../host.ts";
import type { AgentGrpcAddress } from "./agent-grpc-address.ts";
import type { EnvoyContext } from "./flags.ts";

const advice = "Pass the agent's CA with -grpc-ca-file, or set CONSUL_HTTP_SSL_VERIFY=false";

/** `authorities` are the configured CA certificates; "" for none. Rejects with `CommandFailure`. */
export async function agentTrust(
  { host, err }: EnvoyContext,
  { isTls, hostName }: AgentGrpcAddress,
  { authorities, tls }: { readonly authorities: string; readonly tls: ClientSettings["tls"] },
): Promise<Pick<BootstrapArgs, "authorities" | "agentName">> {
  if (!isTls) return { authorities: undefined };
  if (authorities !== "") return { authorities };
  if (!tls.verify) {
    err("Envoy will not verify the agent's gRPC listener, because CONSUL_HTTP_SSL_VERIFY is false.");
    return { authorities };
  }
  const roots = await systemAuthorities(host);
  if (roots === "") {
    throw new CommandFailure(`No CA certificates were found to verify the agent's gRPC listener. ${advice}`);
  }
  // Public CAs sign for anybody, so the name must match too.
  const agentName = tls.serverName ?? hostName;
  err(
    `Envoy will verify the agent's gRPC listener as ${agentName} with the system's CA certificates. If that fails: ${advice}.`,
  );
  return { authorities: roots, agentName };
}

async function systemAuthorities({ env, files }: CliHost): Promise<string> {
  for (const path of systemCaPaths(env)) {
    if (await files.exists(path)) {
      return new TextDecoder().decode(await orFail(files.read(path), (reason) => reason));
    }
  }
  return "";
}
