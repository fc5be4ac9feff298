/** Address template functions: go-sockaddr's, plus the applicable Go builtins. */
import { quoteGoAscii } from "../../lib/go/quote.ts";
import { builtinFunctions } from "../../wire/template/builtins.ts";
import {
  allInterfaces,
  defaultInterfaces,
  firstAddress,
  interfaceIp,
  interfaceIps,
  privateInterfaces,
  privateIps,
  publicInterfaces,
  publicIps,
} from "./host-addresses.ts";
import type { HostNetwork } from "./host-network.ts";
import { ifAttribute, type IfAddr } from "./if-addr.ts";
import { ifSelector } from "./if-filters.ts";
import { ifMath } from "./if-math.ts";
import { sortIfs } from "./if-sort.ts";
import { renderSocketAddress } from "./socket-address.ts";
import { AddressTemplateError } from "./template-error.ts";
import {
  addressesType,
  addressRules,
  attributeOf,
  isList,
  type AddressFunction,
  type Value,
} from "./template-values.ts";

function text(value: Value): string {
  return typeof value === "string" ? value : "";
}
function list(value: Value): readonly IfAddr[] {
  return isList(value) ? value : [];
}
function integer(value: Value): number {
  return typeof value === "number" ? value : 0;
}

function uniqueBy(selector: string, sorted: readonly IfAddr[]): readonly IfAddr[] {
  const name = selector.toLowerCase();
  if (name !== "address" && name !== "name") {
    // go-sockaddr validates the name only if the list is not empty.
    if (sorted.length === 0) return sorted;
    throw new AddressTemplateError(`unsupported unique constraint ${quoteGoAscii(selector)}`);
  }
  const key = ({ socket, interface: hostInterface }: IfAddr): string =>
    name === "name" ? hostInterface.name : renderSocketAddress(socket);
  return sorted.filter((one, at) => {
    const previous = sorted[at - 1];
    return previous === undefined || key(previous) !== key(one);
  });
}

function offset(by: number, addresses: readonly IfAddr[]): readonly IfAddr[] {
  if (Math.abs(by) > addresses.length) {
    throw new AddressTemplateError(
      `unable to seek past the end of the interface array: offset (${Math.abs(by)}) exceeds the number of interfaces (${addresses.length})`,
    );
  }
  return by < 0 ? addresses.slice(addresses.length + by) : addresses.slice(by);
}

type Functions = Readonly<Record<string, AddressFunction>>;

function sources(host: HostNetwork): Functions {
  const none = (run: () => Value): AddressFunction => ({ parameters: [], run });
  const byName = (run: (name: string) => Value): AddressFunction => ({
    parameters: ["string"],
    run: ([name]) => run(text(name)),
  });
  return {
    GetAllInterfaces: none(() => allInterfaces(host)),
    GetDefaultInterfaces: none(() => defaultInterfaces(host)),
    GetPrivateInterfaces: none(() => privateInterfaces(host)),
    GetPublicInterfaces: none(() => publicInterfaces(host)),
    GetPrivateIP: none(() => firstAddress(privateInterfaces(host))),
    GetPrivateIPs: none(() => privateIps(host)),
    GetPublicIP: none(() => firstAddress(publicInterfaces(host))),
    GetPublicIPs: none(() => publicIps(host)),
    GetInterfaceIP: byName((name) => interfaceIp(host, name)),
    GetInterfaceIPs: byName((name) => interfaceIps(host, name)),
  };
}

function listFunctions(host: HostNetwork): Functions {
  return {
    include: {
      parameters: ["string", "string", addressesType],
      run: ([name, parameter, from]) =>
        ifSelector("include", text(name))(text(parameter), list(from)).matched,
    },
    exclude: {
      parameters: ["string", "string", addressesType],
      run: ([name, parameter, from]) => ifSelector("exclude", text(name))(text(parameter), list(from)).rest,
    },
    sort: {
      parameters: ["string", addressesType],
      run: ([by, from]) => sortIfs(text(by), list(from), host),
    },
    unique: {
      parameters: ["string", addressesType],
      run: ([by, from]) => uniqueBy(text(by), list(from)),
    },
    limit: {
      parameters: ["uint", addressesType],
      run: ([count, from]) => list(from).slice(0, integer(count)),
    },
    offset: { parameters: ["int", addressesType], run: ([by, from]) => offset(integer(by), list(from)) },
    join: {
      parameters: ["string", "string", addressesType],
      run: ([selector, by, from]) =>
        list(from)
          .map((one) => ifAttribute(one, text(selector)))
          .join(text(by)),
    },
    attr: { parameters: ["string", "any"], run: ([selector, from]) => attributeOf(text(selector), from) },
    math: {
      parameters: ["string", "string", addressesType],
      run: ([name, value, from]) => ifMath({ name: text(name), value: text(value) }, list(from)),
    },
  };
}

/** Returns all template functions, bound to a host. */
export function templateFunctions(host: HostNetwork): ReadonlyMap<string, AddressFunction> {
  return new Map(
    Object.entries({ ...builtinFunctions(addressRules), ...sources(host), ...listFunctions(host) }),
  );
}
