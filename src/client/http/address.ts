/** Parses agent addresses: `127.0.0.1:8500`, `https://agent.example/consul`, `unix:///run/a.sock`. */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { ClientSettingsError } from "./errors.ts";
import type { HttpEndpoint } from "./transport.ts";

/** Splits a URL authority into host and port, defaulting to the scheme's port. */
function splitAuthority(
  authority: string,
  secure: boolean,
): { readonly host: string; readonly port: number } {
  const match = /^(?:\[([^\]]*)\]|([^:]*))(?::(\d*))?$/u.exec(authority);
  const host = match?.[1] ?? match?.[2] ?? authority;
  const portText = match?.[3] ?? "";
  const port = portText === "" ? (secure ? 443 : 80) : Number(portText);
  return { host: host === "" ? "localhost" : host, port };
}

/** Parses an address. Throws `ClientSettingsError` for an unknown scheme, or an invalid host or port. */
export function parseAddress(
  address: string,
  secureByDefault: boolean,
): { readonly endpoint: HttpEndpoint; readonly pathPrefix: string } {
  const at = address.indexOf("://");
  const scheme = at < 0 ? undefined : address.slice(0, at);
  const rest = at < 0 ? address : address.slice(at + 3);

  if (scheme === "unix") {
    return { endpoint: { kind: "unix", secure: secureByDefault, path: rest }, pathPrefix: "" };
  }
  if (scheme !== undefined && scheme !== "http" && scheme !== "https") {
    throw new ClientSettingsError(`Unknown protocol scheme: ${scheme}`);
  }

  // "http://" does not turn off TLS that the environment enabled.
  const secure = secureByDefault || scheme === "https";
  const slash = rest.indexOf("/");
  const authority = slash < 0 ? rest : rest.slice(0, slash);
  const prefix = slash < 0 ? "" : rest.slice(slash);

  // A password may contain a slash, which then ends the authority early.
  if (authority.includes("@") || (prefix.includes("@") && /:\d*[^\d:\]][^:\]]*$/u.test(authority))) {
    throw new ClientSettingsError("The agent's address must not contain credentials: use CONSUL_HTTP_AUTH");
  }
  const invalid = /[\s\p{C}\p{Pi}\p{Pf}"']/u.exec(authority)?.[0];
  if (invalid !== undefined) {
    throw new ClientSettingsError(`Invalid character ${describeCharacter(invalid)} in the agent's address`);
  }

  const { host, port } = splitAuthority(authority, secure);
  if (port > 65_535) throw new ClientSettingsError(`Invalid port ${port} in the agent's address`);
  return {
    endpoint: { kind: "tcp", secure, authority, host, port },
    pathPrefix: prefix === "/" ? "" : prefix.replace(/\/$/u, ""),
  };
}
