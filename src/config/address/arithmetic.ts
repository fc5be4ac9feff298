/**
 * Evaluates `math`. Every operation keeps some leading bits of an address, and replaces the others.
 *
 * Source of the rules and messages: go-sockaddr's ifaddrs.go.
 */
import { quoteGo } from "../../lib/go/quote.ts";
import { parseGoInt, parseGoUint } from "./go-numbers.ts";
import type { HostAddress } from "./host-addresses.ts";
import { allOnes, maskOf, type SocketAddress } from "./socket-address.ts";
import { AddressTemplateError, reject } from "./template-error.ts";
import { addressRules } from "./template-values.ts";

interface Operation {
  readonly name: string;
  readonly operand: string;
}

interface BitEdit {
  /** Mask of the bits that stay. */
  readonly kept: bigint;
  /** Supplies the other bits, in two's complement. An offset thus wraps, and a negative one counts from the end. */
  readonly fill: bigint;
  readonly mask: bigint;
}

/** Applies the operation to every address, and drops its port. Throws `AddressTemplateError` on the first failure. */
export function computeAddresses(list: readonly HostAddress[], operation: Operation): readonly HostAddress[] {
  return list.map((one) => {
    const { width, address } = one.socket;
    try {
      const { kept, fill, mask } = planEdit(operation, one.socket);
      const edited = (address & kept) | (fill & (allOnes(width) ^ kept));
      return { ...one, socket: { width, address: edited, mask, port: 0 } };
    } catch (error) {
      if (!(error instanceof AddressTemplateError)) throw error;
      const context = `unable to perform an IPMath operation on ${addressRules.render(one)}`;
      throw new AddressTemplateError(`${context}: ${error.message}`, { cause: error });
    }
  });
}

function planEdit({ name, operand }: Operation, { width, address, mask }: SocketAddress): BitEdit {
  const target = name.toLowerCase();
  const notNumber = (problem: string): string =>
    `unable to convert ${quoteGo(operand)} to int for operation ${quoteGo(name)}: ${problem}`;

  if (target === "mask") {
    const length = parseGoUint(operand, 32, notNumber);
    if (length > width) {
      // The message is Consul's: it names 64, although lengths up to 128 are accepted.
      const range =
        width === 32 ? "ipv4 addresses must be between 0 and 32" : "ipv6 addresses must be between 0 and 64";
      reject(`parameter for operation ${quoteGo(name)} on ${range}`);
    }
    const kept = maskOf(length, width);
    return { kept, fill: 0n, mask: mask & kept };
  }

  if (target !== "address" && target !== "network") reject(`unsupported math operation: ${quoteGo(name)}`);
  if (!/^\s*[+-]/u.test(operand)) reject(`sign (+/-) is required for operation ${quoteGo(name)}`);
  // An IPv4 offset has 32 bits and a sign.
  const offset = parseGoInt(operand, width === 32 ? 33 : 64, notNumber);
  return target === "network"
    ? { kept: mask, fill: offset, mask }
    : { kept: 0n, fill: address + offset, mask };
}
