/** Reads getifaddrs(3) on Linux. `os.networkInterfaces` omits interfaces that are down or have no carrier. */
import type * as Ffi from "bun:ffi";
import { renderIp } from "../../lib/ip.ts";
import { cFunctions } from "./c-library.ts";

export interface InterfaceTable {
  readonly links: { readonly name: string; readonly index: number; readonly flags: number }[];
  /** `label` is the interface's name, or an alias such as "eth0:vip". */
  readonly addresses: {
    readonly label: string;
    readonly address: string;
    readonly prefixBits: number;
    readonly flags: number;
  }[];
}

const library = cFunctions({
  getifaddrs: { args: ["ptr"], returns: "i32" },
  freeifaddrs: { args: ["ptr"], returns: "void" },
});

/** Offsets in `struct ifaddrs` on 64-bit systems. */
const offsets = { next: 0, name: 8, flags: 16, address: 24, netmask: 32 } as const;
const families = { ipv4: 2, ipv6: 10, packet: 17 } as const;

/** Returns `undefined` on other systems, without the C library, and if the call fails. */
export function readInterfaceTable(): InterfaceTable | undefined {
  const c = process.platform === "linux" ? library() : undefined;
  const head = new BigUint64Array(1);
  if (c?.getifaddrs(head) !== 0) return undefined;

  const { read, CString } = process.getBuiltinModule("bun:ffi") as typeof Ffi;
  const follow = (from: Ffi.Pointer, offset: number): Ffi.Pointer => read.ptr(from, offset) as Ffi.Pointer;
  const first = Number(head[0]) as Ffi.Pointer;

  const table: InterfaceTable = { links: [], addresses: [] };
  for (let entry = first; entry > 0; entry = follow(entry, offsets.next)) {
    const name = new CString(follow(entry, offsets.name)).toString();
    const flags = read.u32(entry, offsets.flags);
    const socket = follow(entry, offsets.address);
    const family = socket > 0 ? read.u16(socket, 0) : families.packet;
    if (family === families.packet) {
      // A link without a hardware address, such as a tunnel, has no `sockaddr_ll` and so no index.
      const index = socket > 0 ? read.i32(socket, 4) : 0;
      table.links.push({ name, index, flags });
    } else if (family === families.ipv4 || family === families.ipv6) {
      const [start, length] = family === families.ipv4 ? [4, 4] : [8, 16];
      const bytesOf = (from: Ffi.Pointer): Uint8Array =>
        Uint8Array.from({ length }, (_, at) => (from > 0 ? read.u8(from, start + at) : 0xff));
      const mask = bytesOf(follow(entry, offsets.netmask));
      table.addresses.push({
        label: name,
        flags,
        address: family === families.ipv4 ? bytesOf(socket).join(".") : renderIp(bytesOf(socket)),
        prefixBits: mask.reduce((sum, byte) => sum + Math.clz32(~(byte << 24)), 0),
      });
    }
  }

  c.freeifaddrs(first);
  return table;
}
