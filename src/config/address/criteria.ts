/**
 * Evaluates `include` and `exclude`. A criterion parses its argument into tests, and one loop applies them.
 *
 * Source of the rules and messages: go-sockaddr's ifaddrs.go.
 */
import { quoteGo, quoteGoAscii } from "../../lib/go/quote.ts";
import { GoRegexp } from "../../lib/go/regexp.ts";
import { addressClasses } from "./address-classes.ts";
import { parseGoUint } from "./go-numbers.ts";
import type { AddressTest, HostAddress } from "./host-addresses.ts";
import type { InterfaceFlag } from "./host-network.ts";
import { isInRfc, rfcNetworks } from "./rfc-networks.ts";
import { contains, maskBits, parseSocketAddress, renderSocketAddress } from "./socket-address.ts";
import { reject } from "./template-error.ts";

/**
 * Tests, grouped into passes over the list. A pass emits an address once for each test that selects it, so
 * overlapping alternatives of `a|b` give duplicates, as in Consul.
 */
type Passes = readonly (readonly AddressTest[])[];

const criteria: ReadonlyMap<string, (argument: string) => Passes> = new Map<
  string,
  (argument: string) => Passes
>([
  ["address", (pattern) => [[matching("address", pattern, ({ socket }) => [renderSocketAddress(socket)])]]],
  ["port", (pattern) => [[matching("port", pattern, ({ socket }) => [String(socket.port)])]]],
  ["name", (pattern) => [[hasName(pattern)]]],
  ["size", (bits) => [[hasPrefixLength(bits)]]],
  ["flag", (flags) => [[hasFlags(flags.toLowerCase().split("|"))]]],
  [
    "type",
    (types) => [
      types
        .toLowerCase()
        .split("|")
        .map((type) => hasType(type, types)),
    ],
  ],
  ["rfc", (numbers) => numbers.split("|").map((number) => [isReservedBy(number)])],
  ["network", (cidrs) => cidrs.split("|").map((cidr) => [isInNetwork(cidr)])],
]);

interface Selection {
  readonly verb: "include" | "exclude";
  readonly criterion: string;
  readonly argument: string;
}

export function selectAddresses(
  list: readonly HostAddress[],
  { verb, criterion, argument }: Selection,
): readonly HostAddress[] {
  const parse =
    criteria.get(criterion.toLowerCase().replace(/^(flag|rfc)s$/u, "$1")) ??
    reject(`invalid ${verb} selector ${quoteGo(criterion)}`);
  const selected: HostAddress[] = [];
  for (const tests of parse(argument)) {
    for (const address of list) {
      for (const test of tests) if (test(address) === (verb === "include")) selected.push(address);
    }
  }
  return selected;
}

function matching(
  subject: string,
  pattern: string,
  textsOf: (address: HostAddress) => readonly string[],
): AddressTest {
  const regexp = GoRegexp.compile(pattern);
  if (regexp instanceof GoRegexp) return (address) => textsOf(address).some((text) => regexp.test(text));
  return reject(`Unable to compile ${subject} regexp ${quoteGoAscii(pattern)}: ${regexp.problem}`);
}

/** Matches a regular expression against the interface's name and the address's label. */
export function hasName(pattern: string): AddressTest {
  return matching("name", pattern, ({ interface: { name }, label }) =>
    label === undefined ? [name] : [name, label],
  );
}

function hasPrefixLength(text: string): AddressTest {
  const bits = parseGoUint(
    text,
    64,
    (problem) => `invalid exclude size argument (${quoteGo(text)}): ${problem}`,
  );
  return ({ socket }) => {
    if (bits <= socket.width) return maskBits(socket) === bits;
    return reject(`mask size out of bounds for IPv${socket.width === 32 ? 4 : 6} address: ${bits}`);
  };
}

/** Interface flags that each word requires. As in Consul, `down` requires none, and so matches every interface. */
const requiredFlags: ReadonlyMap<string, readonly InterfaceFlag[]> = new Map([
  ["up", ["up"]],
  ["down", []],
  ["broadcast", ["broadcast"]],
  ["loopback", ["loopback"]],
  ["multicast", ["multicast"]],
  ["point-to-point", ["pointtopoint"]],
]);

/** Selects an address in any of the named classes, or on an interface with all of the named flags. */
function hasFlags(words: readonly string[]): AddressTest {
  const unknown = words.find((word) => !requiredFlags.has(word) && !addressClasses.has(word));
  if (unknown !== undefined) reject(`Unknown interface flag: ${quoteGoAscii(unknown)}`);
  const required = words.map((word) => requiredFlags.get(word)).filter((flags) => flags !== undefined);
  return ({ socket, interface: { flags } }) =>
    (required.length > 0 && required.every((some) => some.every((flag) => flags.includes(flag)))) ||
    words.some((word) => addressClasses.get(word)?.(socket) === true);
}

const widthsByType: ReadonlyMap<string, readonly number[]> = new Map([
  ["ip", [32, 128]],
  ["ipv4", [32]],
  ["ipv6", [128]],
  ["unix", []],
]);

function hasType(type: string, argument: string): AddressTest {
  const widths = widthsByType.get(type) ?? reject(`unsupported type ${quoteGo(type)} ${quoteGo(argument)}`);
  return ({ socket }) => widths.includes(socket.width);
}

function isReservedBy(number: string): AddressTest {
  const context = `unable to lookup RFC number ${quoteGo(number)}`;
  const rfc = parseGoUint(
    number,
    64,
    (problem) => `${context}: unable to parse RFC number ${quoteGo(number)}: ${problem}`,
  );
  if (rfcNetworks(rfc) === undefined) reject(`${context}: unsupported RFC ${rfc}`);
  return ({ socket }) => isInRfc(rfc, socket);
}

function isInNetwork(cidr: string): AddressTest {
  const network =
    parseSocketAddress(cidr) ??
    reject(`unable to create an IP address from ${quoteGoAscii(cidr)}: invalid IPAddr ${cidr}`);
  return ({ socket }) => contains(network, socket);
}
