/** DNS queries, each from a new socket. They reject unless the reply has an answer. */
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { connect } from "node:net";
import { ports, type Member } from "./cluster.ts";

const typeCodes = { A: 1, PTR: 12, SRV: 33 };
type RecordType = keyof typeof typeCodes;
const answerCountOffset = 6;
const timeoutMs = 20_000;

function encodeQuery(name: string, type: RecordType): Buffer {
  const header = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
  const labels = name.split(".").flatMap((label) => [label.length, ...Buffer.from(label)]);
  return Buffer.of(...header, ...labels, 0, 0, typeCodes[type], 0, 1);
}

function requireAnswer(name: string, reply: Buffer): void {
  if (reply.readUInt16BE(answerCountOffset) === 0) throw new Error(`no answer for ${name}`);
}

export async function queryUdp({ address }: Member, name: string, type: RecordType): Promise<void> {
  await using socket = createSocket("udp4");
  socket.send(encodeQuery(name, type), ports.dns, address);
  const [reply] = (await once(socket, "message", { signal: AbortSignal.timeout(timeoutMs) })) as [Buffer];
  requireAnswer(name, reply);
}

export async function queryTcp({ address }: Member, name: string, type: RecordType): Promise<void> {
  const query = encodeQuery(name, type);
  const socket = connect(ports.dns, address);
  try {
    socket.write(Buffer.of(0, query.length, ...query));
    const [reply] = (await once(socket, "data", { signal: AbortSignal.timeout(timeoutMs) })) as [Buffer];
    requireAnswer(name, reply.subarray(2));
  } finally {
    socket.destroy();
  }
}
