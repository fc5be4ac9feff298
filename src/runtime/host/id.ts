/**
 * Host-based node ID, as in Consul with `disable_host_node_id = false`. All data directories of a machine get the same
 * ID.
 *
 * Source: Consul hashes gopsutil's host ID (agent/nodeid.go).
 */
import { createHash } from "node:crypto";
import { readTextOrEmpty } from "./read-text.ts";

/** Sources of the host ID, in order of preference. */
export interface HostIdFiles {
  /** DMI product UUID. Only root can read it. */
  readonly product: string;
  /** systemd machine ID: 32 hex digits. */
  readonly machine: string;
  /** Changes with each boot. */
  readonly boot: string;
}

const linuxFiles: HostIdFiles = {
  product: "/sys/class/dmi/id/product_uuid",
  machine: "/etc/machine-id",
  boot: "/proc/sys/kernel/random/boot_id",
};

/** Returns the ID in UUID format, or `undefined` if the host has none. */
export function hostNodeId(files: HostIdFiles = linuxFiles): string | undefined {
  const host = hostId(files);
  if (host === undefined) return undefined;
  // Hashed, because machines of one model have similar IDs.
  const hex = createHash("sha512").update(host.toLowerCase()).digest("hex");
  return asUuid(hex);
}

/** Like `hostNodeId`, but `undefined` also if the ID would change with each boot. */
export function stableHostNodeId(files: HostIdFiles = linuxFiles): string | undefined {
  return hostNodeId({ ...files, boot: "" });
}

function hostId({ product, machine, boot }: HostIdFiles): string | undefined {
  const board = firstLine(product);
  if (board !== "") return board;
  const id = firstLine(machine);
  if (id.length === 32) return asUuid(id);
  const booted = firstLine(boot);
  return booted === "" ? undefined : booted;
}

function asUuid(hex: string): string {
  return [hex.slice(0, 8), hex.slice(8, 12), hex.slice(12, 16), hex.slice(16, 20), hex.slice(20, 32)].join(
    "-",
  );
}

function firstLine(path: string): string {
  return readTextOrEmpty(path).split("\n", 1)[0] ?? "";
}
