/**
 * Sends datagrams to a Unix socket, for syslog and systemd.
 *
 * Neither runtime's `dgram` supports Unix sockets, so this calls the C library through Bun's FFI. It is unavailable on
 * Node.
 */
import { Buffer } from "node:buffer";
import { cFunctions } from "../host/c-library.ts";

const addressFamilyUnix = 1;
const socketDatagram = 2;
/** MSG_DONTWAIT on macOS, MSG_DONTWAIT | MSG_NOSIGNAL on Linux. */
const sendFlags = process.platform === "darwin" ? 0x80 : 0x4040;
/** Maximum path length in `sockaddr_un`. */
const pathBytesMax = 107;

/** A connected socket that reconnects after the receiver restarts. */
export interface UnixDatagrams extends Disposable {
  /** Returns true if the datagram was sent. */
  send(data: string | Uint8Array): boolean;
}

/** Connects to `path`, where a leading "@" means an abstract name. Returns `undefined` if that fails. */
export async function openUnixDatagrams(path: string): Promise<UnixDatagrams | undefined> {
  const name = Buffer.from(path.replace(/^@/u, "\0"));
  if (name.length > pathBytesMax) return undefined;
  const calls = library();
  if (calls === undefined) return undefined;

  const address = socketAddress(name);
  let descriptor = connected(calls, address);
  if (descriptor < 0) return undefined;

  const isSent = (bytes: Buffer): boolean =>
    descriptor >= 0 && Number(calls.send(descriptor, bytes, bytes.length, sendFlags)) === bytes.length;
  const close = (): void => {
    if (descriptor >= 0) calls.close(descriptor);
    descriptor = -1;
  };

  let isOver = false;
  return {
    send: (data) => {
      const bytes =
        typeof data === "string" ? Buffer.from(data) : Buffer.from(data.buffer, data.byteOffset, data.length);
      if (isOver) return false;
      if (isSent(bytes)) return true;

      // A restarted receiver binds a new socket under the same name.
      close();
      descriptor = connected(calls, address);
      return isSent(bytes);
    },
    [Symbol.dispose]: () => {
      isOver = true;
      close();
    },
  };
}

/** Returns the descriptor of a connected socket, or a negative number. */
function connected(calls: Calls, address: Buffer): number {
  const descriptor = calls.socket(addressFamilyUnix, socketDatagram, 0);
  if (descriptor < 0 || calls.connect(descriptor, address, address.length) === 0) return descriptor;
  calls.close(descriptor);
  return -1;
}

/** Returns CLOCK_MONOTONIC in microseconds, which the runtimes do not expose, or `undefined` without FFI. */
export async function systemMonotonicUs(): Promise<bigint | undefined> {
  const time = Buffer.alloc(16);
  const clock = process.platform === "darwin" ? 6 : 1;
  if (library()?.clock_gettime(clock, time) !== 0) return undefined;
  return time.readBigInt64LE(0) * 1_000_000n + time.readBigInt64LE(8) / 1_000n;
}

/** Encodes `struct sockaddr_un`. Linux starts with a two-byte family, macOS with a length byte and a family byte. */
function socketAddress(name: Uint8Array): Buffer {
  const isAbstract = name[0] === 0;
  const length = 2 + name.length + (isAbstract ? 0 : 1);
  const head = process.platform === "darwin" ? [length, addressFamilyUnix] : [addressFamilyUnix, 0];
  return Buffer.concat([Buffer.from(head), name, Buffer.alloc(isAbstract ? 0 : 1)]);
}

interface Calls {
  socket(family: number, type: number, protocol: number): number;
  connect(descriptor: number, address: Buffer, length: number): number;
  send(descriptor: number, bytes: Buffer, length: number, flags: number): number | bigint;
  close(descriptor: number): number;
  clock_gettime(clock: number, time: Buffer): number;
}

const library = cFunctions({
  socket: { args: ["i32", "i32", "i32"], returns: "i32" },
  connect: { args: ["i32", "ptr", "u32"], returns: "i32" },
  send: { args: ["i32", "ptr", "u64", "i32"], returns: "i64" },
  close: { args: ["i32"], returns: "i32" },
  clock_gettime: { args: ["i32", "ptr"], returns: "i32" },
});
