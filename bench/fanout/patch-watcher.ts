/** Follows a service with blocking RPCs that name a base. Decodes only the header and the index of a reply. */
import type { Socket } from "node:net";
import { features } from "../../src/wire/gossip/features.ts";
import { MsgpackReader } from "../../src/wire/msgpack/reader.ts";
import { ResponseHeader } from "../../src/wire/rpc/framing.ts";
import { ListId } from "../../src/wire/rpc/patches/headers.ts";
import { rpcType } from "../../src/wire/rpc/rpc-type.ts";
import { MsgpackWriter } from "../../src/wire/msgpack/writer.ts";
import { ptr } from "../../src/wire/schema/collections.ts";
import { counter, str } from "../../src/wire/schema/scalars.ts";
import { struct } from "../../src/wire/schema/struct.ts";
import {
  encodeFrame,
  FrameDecoder,
  frameFlag,
  frameType,
  type FrameHeader,
} from "../../src/wire/yamux/frame.ts";
import { ValueSkipper } from "./value-skipper.ts";

const Header = struct("Header", {
  Base: ptr(ListId),
  FeatureLevel: counter,
  Seq: counter,
  ServiceMethod: str,
});
const Request = struct("Request", { Datacenter: str, MinQueryIndex: counter, ServiceName: str, Token: str });
const streamId = 1;
const halfWindowBytes = 128 * 1_024;
/** Covers the header, and the reply's fields before its rows. */
const headBytes = 16 * 1_024;
const writer = new MsgpackWriter();

function encodeRequest(Token: string, MinQueryIndex: number, Base: ListId | null): Buffer {
  Header.encode(writer, {
    Base,
    FeatureLevel: features.patches.level,
    Seq: 1,
    ServiceMethod: "Health.ServiceNodes",
  });
  Request.encode(writer, { Datacenter: "dc1", MinQueryIndex, ServiceName: "web", Token });
  const body = writer.take();
  return Buffer.concat([
    encodeFrame({ type: frameType.data, flags: 0, streamId, length: body.length }),
    body,
  ]);
}

function readIndex(reader: MsgpackReader): number {
  reader.mapHeader();
  while (reader.text() !== "Index") reader.skip();
  return reader.uint();
}

function handleFrame(socket: Socket, frame: FrameHeader): void {
  if (frame.type === frameType.ping) socket.write(encodeFrame({ ...frame, flags: frameFlag.ack }));
  else if ((frame.flags & (frameFlag.fin | frameFlag.rst)) !== 0)
    socket.destroy(new Error("the stream ended"));
}

export function followPatches(socket: Socket, token: string, onIndex: (index: number) => void): void {
  const frames = new FrameDecoder();
  let [skipper, head, consumedBytes] = [new ValueSkipper(2), Buffer.alloc(0), 0];
  const receive = (bytes: Uint8Array): void => {
    if ((consumedBytes += bytes.length) >= halfWindowBytes) {
      socket.write(encodeFrame({ type: frameType.windowUpdate, flags: 0, streamId, length: consumedBytes }));
      consumedBytes = 0;
    }
    if (head.length < headBytes) head = Buffer.concat([head, bytes.subarray(0, headBytes)]);
    if (!skipper.feed(bytes)) return;
    const reader = new MsgpackReader(head);
    const header = ResponseHeader.decode(reader);
    if (header.Error !== "") return void socket.destroy(new Error(header.Error));
    const index = readIndex(reader);
    [skipper, head] = [new ValueSkipper(2), Buffer.alloc(0)];
    socket.write(encodeRequest(token, index, header.List?.ID ?? null));
    onIndex(index);
  };
  socket.on("data", (bytes: Buffer) => {
    frames.feed(bytes);
    for (let part = frames.next(); part !== undefined; part = frames.next())
      if (part.kind === "payload") receive(part.bytes);
      else if (part.kind === "header") handleFrame(socket, part.header);
      else socket.destroy(new Error(part.problem));
  });
  const open = encodeFrame({ type: frameType.windowUpdate, flags: frameFlag.syn, streamId, length: 0 });
  socket.write(Buffer.concat([Buffer.of(rpcType.multiplex), open, encodeRequest(token, 0, null)]));
}
