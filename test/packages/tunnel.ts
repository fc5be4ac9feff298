/** Stands in for `ssh -L`: forwards a free local port to a loopback port inside a network namespace. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type Socket } from "node:net";
import { freePortRun } from "../../tools/harness/free-ports.ts";
import type { TestNetwork } from "../../tools/harness/test-network.ts";

/** An open tunnel. Disposing closes its connections. */
export interface Tunnel extends Disposable {
  readonly port: number;
}

export async function openTunnel(network: TestNetwork, host: number, remotePort: number): Promise<Tunnel> {
  const relay = `exec 3<>/dev/tcp/127.0.0.1/${remotePort}; cat <&0 >&3 & cat <&3; kill $!`;
  const [program, ...argv] = network.on(host, ["bash", "-c", relay]);
  const sockets = new Set<Socket>();
  const server = createServer((socket) => {
    const { stdin, stdout } = spawn(program, argv, { stdio: ["pipe", "pipe", "ignore"] });
    sockets.add(socket);
    for (const stream of [socket, stdin]) stream.on("error", () => socket.destroy());
    socket.on("close", () => stdin.end()).pipe(stdin);
    stdout.pipe(socket);
  });
  const port = await freePortRun(1);
  await once(server.listen(port, "127.0.0.1"), "listening");
  return {
    port,
    [Symbol.dispose]: () => {
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
