/** Subscribes to a service as Consul's agents do, with a minimum of HTTP/2. Reads only the start of each event. */
import type { Socket } from "node:net";
import { encodeGrpcMessage } from "../../src/wire/grpc/framing.ts";
import { protoString, protoUint } from "../../src/wire/protobuf/fields.ts";
import { protoMessage } from "../../src/wire/protobuf/message.ts";
import { rpcType } from "../../src/wire/rpc/rpc-type.ts";
import { subscribePath, subscribeTopic } from "../../src/wire/subscribe/messages.ts";

const Request = protoMessage({
  topic: [1, protoUint],
  token: [3, protoString],
  datacenter: [5, protoString],
  subject: [10, protoMessage({ key: [1, protoString] })],
});
const types = { data: 0, headers: 1, reset: 3, settings: 4, ping: 6, windowUpdate: 8 };
const flags = { ack: 1, endStream: 1, endHeaders: 4 };
const frameHeaderBytes = 9;
const messageHeaderBytes = 5;
const windowBytes = 256 * 1_024;
const endOfSnapshotTag = 0x10;
const headers = {
  ":method": "POST",
  ":scheme": "http",
  ":path": subscribePath,
  ":authority": "localhost",
  "content-type": "application/grpc",
  te: "trailers",
};
const literal = (text: string): readonly number[] => [text.length, ...Buffer.from(text)];
const headerBlock = Buffer.from(Object.entries(headers).flatMap((pair) => [0, ...pair.flatMap(literal)]));

/** The payload must be shorter than 256 bytes. */
function frame(
  [type, flag, stream]: readonly [number, number, number],
  payload: Uint8Array = Buffer.alloc(0),
): Buffer {
  return Buffer.concat([Buffer.of(0, 0, payload.length, type, flag, 0, 0, 0, stream), payload]);
}

/** Stream 0 is the connection. */
function windowUpdate(stream: number, bytes: number): Buffer {
  const increment = Buffer.alloc(4);
  increment.writeUInt32BE(bytes);
  return frame([types.windowUpdate, 0, stream], increment);
}

/** Returns a consumer of the stream's data, which reports each event from the end of the snapshot on. */
function eventReader(onIndex: (index: number) => void): (bytes: Buffer) => void {
  const head = Buffer.alloc(16);
  let [received, hasSnapshot] = [0, false];
  const length = (): number =>
    messageHeaderBytes + (received < messageHeaderBytes ? 0 : head.readUInt32BE(1));
  const finish = (): void => {
    // The index is the first field, a varint.
    let [index, at] = [0, messageHeaderBytes + 1];
    for (let scale = 1, byte = 0x80; byte >= 0x80; scale *= 0x80) {
      byte = head[at++] ?? 0;
      index += (byte & 0x7f) * scale;
    }
    hasSnapshot ||= head[at] === endOfSnapshotTag;
    if (hasSnapshot) onIndex(index);
    received = 0;
  };
  return (bytes) => {
    for (let at = 0; at < bytes.length;) {
      const count = Math.min(length() - received, bytes.length - at);
      if (received < head.length) bytes.copy(head, received, at, at + count);
      at += count;
      received += count;
      if (received === length()) finish();
    }
  };
}

export function subscribe(socket: Socket, token: string, onIndex: (index: number) => void): void {
  const readEvents = eventReader(onIndex);
  let unread: Buffer = Buffer.alloc(0);
  const consumedBytes = { connection: 0, stream: 0 };
  let isPinging = false;

  // gRPC estimates the bandwidth-delay product: data causes a window update and a ping, unless a ping is open.
  const acknowledge = (bytes: number): void => {
    consumedBytes.connection += bytes;
    consumedBytes.stream += bytes;
    if (consumedBytes.stream >= windowBytes / 2) {
      socket.write(windowUpdate(1, consumedBytes.stream));
      consumedBytes.stream = 0;
    }
    if (isPinging && consumedBytes.connection < windowBytes / 2) return;

    const update = windowUpdate(0, consumedBytes.connection);
    socket.write(isPinging ? update : Buffer.concat([update, frame([types.ping, 0, 0], Buffer.alloc(8))]));
    consumedBytes.connection = 0;
    isPinging = true;
  };

  const handleFrame = (type: number, flag: number, payload: Buffer): void => {
    if (type === types.data) {
      readEvents(payload);
      if (payload.length > 0) acknowledge(payload.length);
    } else if (type === types.settings && flag === 0) socket.write(frame([type, flags.ack, 0]));
    else if (type === types.ping && flag === 0) socket.write(frame([type, flags.ack, 0], payload));
    else if (type === types.ping) isPinging = false;
    else if (type === types.reset || (type === types.headers && (flag & flags.endStream) !== 0))
      socket.destroy(new Error("the subscription ended"));
  };
  socket.on("data", (bytes: Buffer) => {
    unread = unread.length === 0 ? bytes : Buffer.concat([unread, bytes]);
    while (unread.length >= frameHeaderBytes) {
      const end = frameHeaderBytes + unread.readUIntBE(0, 3);
      if (unread.length < end) break;
      handleFrame(unread.readUInt8(3), unread.readUInt8(4), unread.subarray(frameHeaderBytes, end));
      unread = unread.subarray(end);
    }
  });
  const request = Request.encode({
    topic: subscribeTopic.serviceHealth,
    token,
    datacenter: "dc1",
    subject: { key: "web" },
  });
  socket.write(
    Buffer.concat([
      Buffer.of(rpcType.grpc),
      Buffer.from("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
      frame([types.settings, 0, 0]),
      frame([types.headers, flags.endHeaders, 1], headerBlock),
      frame([types.data, flags.endStream, 1], encodeGrpcMessage(request)),
      windowUpdate(0, windowBytes),
      windowUpdate(1, windowBytes),
    ]),
  );
}
