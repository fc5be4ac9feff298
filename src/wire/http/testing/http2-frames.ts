/** Builds HTTP/2 frames that the runtime's server refuses to send. */

export function frame(
  [type, flags, streamId]: readonly [number, number, number],
  payload: Uint8Array,
): Buffer {
  const head = Buffer.from([0, 0, 0, type, flags, 0, 0, 0, streamId]);
  head.writeUIntBE(payload.length, 0, 3);
  return Buffer.concat([head, payload]);
}

function hpackString(text: string): Buffer {
  const bytes = Buffer.from(text);
  if (bytes.length < 127) return Buffer.from([bytes.length, ...bytes]);

  const prefix = [127];
  let rest = bytes.length - 127;
  for (; rest >= 128; rest >>= 7) prefix.push(128 | (rest & 127));
  return Buffer.concat([Buffer.from([...prefix, rest]), bytes]);
}

/** Encodes `name: value` lines as a header block of stream 1. */
export function headerFrames(lines: readonly string[], endsStream = false): Buffer {
  const block = Buffer.concat(lines.flatMap((line) => [Buffer.of(0), ...line.split(": ").map(hpackString)]));
  const count = Math.ceil(block.length / 16_384);
  const frames = Array.from({ length: count }, (_, at) => {
    const endHeaders = at === count - 1 ? 4 : 0;
    const fragment = block.subarray(at * 16_384, (at + 1) * 16_384);
    return frame(at === 0 ? [1, endHeaders | Number(endsStream), 1] : [9, endHeaders, 1], fragment);
  });
  return Buffer.concat(frames);
}

/** Returns a response on stream 1 whose body is "ok". */
export function responseFrames(lines: readonly string[], status = 200): Buffer {
  return Buffer.concat([headerFrames([`:status: ${status}`, ...lines]), frame([0, 1, 1], Buffer.from("ok"))]);
}
