/** Client for a local Envoy's admin API. */
import { ProconsulError } from "../../lib/errors.ts";
import { stringFlag, type FlagTable } from "../../lib/go/flag-table.ts";
import { hostPort, parseHostPort } from "../../lib/net.ts";
import { CommandFailure, orFail } from "../command.ts";
import type { CliHost } from "../host.ts";
import { httpRequest } from "../http-request.ts";

/** Default admin address of `connect envoy`. */
const defaultAddress = "localhost:19000";

/** Flags of commands that query Envoy. */
export const adminFlags = {
  "envoy-admin-endpoint": stringFlag(
    `Address of Envoy's admin API, with its port; ${defaultAddress} by default. The environment variable is ENVOY_ADMIN_ENDPOINT.`,
  ),
} satisfies FlagTable;

class EnvoyResponseError extends ProconsulError {
  readonly code = "envoy";
}

/** Fetches an admin page as JSON. On error, fails the command with a message that names `what`. */
export type EnvoyAdminClient = (page: string, what: string) => Promise<unknown>;

/** Returns a client for the admin address in the flag or environment. Throws `CommandFailure` if it is invalid. */
export function envoyAdmin(
  host: Pick<CliHost, "transports" | "clock" | "env">,
  flags: { readonly "envoy-admin-endpoint": string },
): EnvoyAdminClient {
  const named = [flags["envoy-admin-endpoint"], host.env["ENVOY_ADMIN_ENDPOINT"] ?? "", defaultAddress];
  const text = named.find((one) => one !== "") ?? defaultAddress;
  const address = parseHostPort(text);
  if (address === undefined) {
    throw new CommandFailure(`Invalid Envoy Admin endpoint: ${JSON.stringify(text)} is not HOST:PORT`);
  }
  const send = async (page: string): Promise<unknown> => {
    const url = `http://${hostPort(address)}/${page}`;
    const { status, body } = await httpRequest(host, { method: "GET", url, headers: {}, body: "" });
    if (status !== 200) throw new EnvoyResponseError(`${url} returned status ${status}`);
    try {
      return JSON.parse(body);
    } catch {
      throw new EnvoyResponseError(`${url} did not return JSON: is it Envoy's admin API?`);
    }
  };
  return (page, what) =>
    orFail(send(page), (reason) => `unable to get ${what}: cannot connect to Envoy: ${reason}`);
}
