import { byteStream, type ByteStream } from "../bytes/byte-stream.ts";

export function streamOfBytes(bytes: Uint8Array): ByteStream {
  return byteStream([bytes], bytes.length);
}
