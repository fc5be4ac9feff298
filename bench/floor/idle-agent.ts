/**
 * The floor of `startup.ts` and `idle.ts`: a program with an agent's sockets and idle traffic, but without its logic,
 * its disk writes and its gossip encryption. It takes the command lines that those benchmarks give to an agent.
 */
import { readFileSync } from "node:fs";

interface Config {
  readonly bind_addr: string;
  readonly server?: boolean;
  readonly tls: { readonly defaults: { readonly cert_file: string; readonly key_file: string } };
}

const probeIntervalMs = 1_000;
/** Mean of the leader's jittered interval. */
const heartbeatIntervalMs = 75;
const ping = new Uint8Array(100);
const ack = new Uint8Array(180);
const heartbeat = new Uint8Array(200);

const config = process.argv.includes("-config-file")
  ? (JSON.parse(readFileSync(process.argv.at(-1) ?? "", "utf8")) as Config)
  : undefined;
const hostname = config?.bind_addr ?? "127.0.0.1";
const ownHost = Number(hostname.split(".")[3]);
const addressOf = (host: number): string => hostname.replace(/\d+$/u, String(host));
const ignore = (): void => undefined;

function portOf(name: string, preset: number): number {
  return Number(process.argv.find((flag) => flag.startsWith(`-${name}-port=`))?.split("=")[1] ?? preset);
}

function listen(port: number, reply: string | Uint8Array, tls: Bun.TLSOptions | false = false): void {
  Bun.listen({ hostname, port, tls, socket: { data: (socket) => void socket.write(reply) } });
}

/** Opens a TCP and a UDP socket, and acknowledges pings. Returns a function that pings a host. */
async function listenToBoth(port: number): Promise<(host: number) => void> {
  listen(port, ack);
  const socket = await Bun.udpSocket({
    hostname,
    port,
    socket: {
      data: (...[own, bytes, , from]) => {
        if (bytes.length === ping.length) own.send(ack, port, from);
      },
      error: ignore,
    },
  });
  return (host) => void socket.send(ping, port, addressOf(host));
}

async function sendHeartbeats(host: number): Promise<void> {
  // The followers start at the same time.
  await Bun.sleep(5_000);
  const tls = { rejectUnauthorized: false };
  const socket = await Bun.connect({ hostname: addressOf(host), port: 8300, tls, socket: { data: ignore } });
  setInterval(() => socket.write(heartbeat), heartbeatIntervalMs);
}

await listenToBoth(portOf("dns", 8600));
const pingLan = await listenToBoth(portOf("serf-lan", 8301));
if (config === undefined || config.server === true) {
  const files = config?.tls.defaults;
  listen(
    portOf("server", 8300),
    ack,
    files && { cert: Bun.file(files.cert_file), key: Bun.file(files.key_file) },
  );
  listen(portOf("grpc", 8502), ack);
  listen(portOf("grpc-tls", 8503), ack);
  const pingWan = await listenToBoth(portOf("serf-wan", 8302));
  if (config !== undefined) setInterval(() => pingWan((ownHost % 3) + 1), 5 * probeIntervalMs);
}
listen(portOf("http", 8500), "HTTP/1.1 200 OK\r\nContent-Length: 4\r\n\r\ntrue");
if (config !== undefined) {
  setInterval(() => pingLan((ownHost % 4) + 1), probeIntervalMs);
  if (ownHost === 1) await Promise.all([2, 3].map(sendHeartbeats));
}
