/**
 * ICMP echo (RFC 792, RFC 4443) over an unprivileged datagram socket. It needs no capability, so it works in a sandbox
 * that the `ping` program does not. Linux allows it for the groups in `net.ipv4.ping_group_range`.
 */
import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { pause } from "../../lib/async/pause.ts";
import { packIp } from "../../lib/ip.ts";
import { systemClock } from "../clock.ts";
import { cFunctions } from "../host/c-library.ts";
import { pingProgram } from "../windows/ping.ts";
import { isWindows } from "../windows/system.ts";

const isMac = process.platform === "darwin";
const ipv4 = { family: 2, protocol: 1, request: 8, reply: 0, addressBytes: 16, ipOffset: 4 };
const ipv6 = {
  family: isMac ? 30 : 10,
  protocol: 58,
  request: 128,
  reply: 129,
  addressBytes: 28,
  ipOffset: 8,
};
type Version = typeof ipv4;

const socketDatagram = 2;
const dontWait = isMac ? 0x80 : 0x40;
const headerBytes = 8;
const nonceBytes = 16;
const resendMs = 1_000;
/** The event loop cannot watch a foreign descriptor, so the socket is polled with a backoff up to this interval. */
const pollMsMax = 250;

const library = cFunctions({
  socket: { args: ["i32", "i32", "i32"], returns: "i32" },
  connect: { args: ["i32", "ptr", "u32"], returns: "i32" },
  send: { args: ["i32", "ptr", "u64", "i32"], returns: "i64" },
  recv: { args: ["i32", "ptr", "u64", "i32"], returns: "i64" },
  close: { args: ["i32"], returns: "i32" },
});

/**
 * Sends an echo request each second, and reports whether `address` replies in time. Returns `undefined` if this process
 * may not open the socket, or runs on Node.
 */
export async function icmpEcho(
  address: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const [calls, ip] = [library(), packIp(address)];
  if (isWindows && ip !== undefined) return pingProgram(address, timeoutMs, signal);
  if (calls === undefined || ip === undefined) return undefined;

  const version = ip.length === 4 ? ipv4 : ipv6;
  const socket = calls.socket(version.family, socketDatagram, version.protocol);
  if (socket < 0) return undefined;

  try {
    const target = socketAddress(version, ip);
    if (calls.connect(socket, target, target.length) !== 0) return false;

    const request = echoRequest(version);
    const received = Buffer.alloc(128);
    const startMs = systemClock.monotonicMs();
    let sendAtMs = 0;
    for (let waitMs = 1; !signal.aborted; waitMs = Math.min(2 * waitMs, pollMsMax)) {
      const elapsedMs = systemClock.monotonicMs() - startMs;
      if (elapsedMs >= sendAtMs) {
        calls.send(socket, request, request.length, dontWait);
        sendAtMs = elapsedMs + resendMs;
      }

      const length = Number(calls.recv(socket, received, received.length, dontWait));
      if (length > 0 && isReply(version, request, received.subarray(0, length))) return true;
      if (elapsedMs >= timeoutMs) break;
      await pause(systemClock, waitMs, signal);
    }
    return false;
  } finally {
    calls.close(socket);
  }
}

/** Encodes `sockaddr_in` or `sockaddr_in6`. macOS starts them with a length byte. */
function socketAddress({ family, addressBytes, ipOffset }: Version, ip: Uint8Array): Buffer {
  const address = Buffer.alloc(addressBytes);
  address.set(isMac ? [addressBytes, family] : [family]);
  address.set(ip, ipOffset);
  return address;
}

/** The kernel fills in the checksum, except for IPv4 on macOS. */
function echoRequest({ request }: Version): Buffer {
  const packet = Buffer.concat([Buffer.alloc(headerBytes), randomBytes(nonceBytes)]);
  packet[0] = request;
  let sum = 0;
  for (let at = 0; at < packet.length; at += 2) sum += packet.readUInt16BE(at);
  packet.writeUInt16BE(0xffff - (sum % 0xffff), 2);
  return packet;
}

/** Reads from the end, since macOS includes the IP header. */
function isReply({ reply }: Version, request: Buffer, packet: Buffer): boolean {
  return (
    packet.at(-request.length) === reply && packet.subarray(-nonceBytes).equals(request.subarray(headerBytes))
  );
}
