/** An application's DNS client. It sends a datagram to the agent on its own host. */
import { decode, encode, type Answer, type RecordType } from "dns-packet";
import type { SimHost } from "../cluster/host.ts";
import type { SimCluster } from "./cluster.ts";

const timeoutMs = 2_000;
const definiteCodes: Readonly<Record<number, Resolution["code"]>> = { 0: "NOERROR", 3: "NXDOMAIN" };

export interface Resolution {
  readonly code: "NOERROR" | "NXDOMAIN";
  readonly answers: readonly Answer[];
  readonly additionals: readonly Answer[];
}

/** Resolves a question such as `SRV web.service.consul`. Returns `undefined` on a timeout or a server failure. */
export async function dig(
  cluster: SimCluster,
  host: SimHost,
  question: string,
): Promise<Resolution | undefined> {
  const [type, name] = question.split(" ") as [RecordType, string];
  const { address } = host;
  const reply = Promise.withResolvers<Uint8Array>();
  const net = cluster.network.netOf({ address, isOver: false, stalledUntilMs: 0 });
  const socket = await net.bindUdp({ host: address, port: 0 }, reply.resolve);
  const edns = { type: "OPT", name: ".", udpPayloadSize: 4_096 } as Answer;
  const query = encode({ type: "query", id: 1, questions: [{ type, name }], additionals: [edns] });
  socket.send({ host: address, port: 8600 }, new Uint8Array(query));
  const bytes = await Promise.race([reply.promise, cluster.sleep(timeoutMs)]);
  socket.close();
  if (bytes === undefined) return undefined;
  const { flags = 0, answers = [], additionals = [] } = decode(Buffer.from(bytes));
  const code = definiteCodes[flags & 0xf];
  return code && { code, answers, additionals };
}
