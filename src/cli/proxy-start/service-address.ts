/** Parses gateway address flags: `host:port`, a bare host, or a template that yields either. */
import { expandAddressTemplate } from "../../config/address/address-template.ts";
import type { HostNetwork } from "../../config/address/host-network.ts";
import { ProconsulError } from "../../lib/errors.ts";
import { parseIp } from "../../lib/ip.ts";
import { parseHostPort } from "../../lib/net.ts";
import { CommandFailure } from "../command.ts";

export interface ServiceAddress {
  /** "" where only the port is known. */
  readonly Address: string;
  readonly Port: number;
}

const defaultPort = 8443;

/** Parses an address flag; a missing or empty port means the default. Throws `CommandFailure`. */
export function serviceAddress(text: string, network: HostNetwork): ServiceAddress {
  if (text === "") return { Address: "", Port: defaultPort };
  const expandedText = expanded(text, network);
  if (parseIp(expandedText) !== undefined) return { Address: expandedText, Port: defaultPort };
  const parts = parseHostPort(expandedText.replace(/:$/u, `:${defaultPort}`));
  if (parts !== undefined) return { Address: parts.host, Port: parts.port };
  throw new CommandFailure(
    `Error parsing address ${JSON.stringify(expandedText)}: neither HOST:PORT nor an IP address`,
  );
}

function expanded(text: string, network: HostNetwork): string {
  try {
    return expandAddressTemplate(text, network);
  } catch (error) {
    if (!(error instanceof ProconsulError)) throw error;
    throw new CommandFailure(`Error parsing address ${JSON.stringify(text)}: ${error.message}`);
  }
}

/** Reports whether a local interface has the address. */
export function isOwnAddress({ Address }: ServiceAddress, network: HostNetwork): boolean {
  const wanted = parseIp(Address);
  if (wanted === undefined) return false;
  const hostAddresses = network.interfaces().flatMap(({ addresses }) => addresses);
  return hostAddresses.some((one) => {
    const ip = parseIp(one.replace(/\/.*$/u, ""));
    return ip?.length === wanted.length && ip.every((byte, at) => byte === wanted[at]);
  });
}
