/** Prints the addresses that each way of dialing reaches under one name, as JSON. Needs its own network namespace. */
import { once } from "node:events";
import { createServer } from "node:http";
import { silentLog } from "../../src/lib/log.ts";
import { createLoginHttp } from "../../src/runtime/certificates/login-http.ts";
import { createOutsideHost } from "../../src/runtime/certificates/outside-host.ts";
import { systemClock } from "../../src/runtime/clock.ts";
import { nodeTransports } from "../../src/runtime/http/transport.ts";
import { cloudHost, storageHost } from "../../src/runtime/net/cloud-host.ts";
import { systemNet } from "../../src/runtime/net/system-net.ts";
import { queryMetricsServer } from "../../src/runtime/ui/metrics-server.ts";

const [host, port] = ["split.example.test", 7000];
const reached = Promise.withResolvers<void>();
const addresses: unknown[] = [];
const server = createServer((_request, response) => response.end()).on("connection", (socket) => {
  if (addresses.push(socket.localAddress) === 8) reached.resolve();
});
await once(server.listen(port, "0.0.0.0"), "listening");

const deps = { clock: systemClock, log: silentLog, signal: new AbortController().signal, env: {} };
const storage = storageHost(deps);
const transport = nodeTransports.open(
  { kind: "tcp", host, port, authority: host, secure: false },
  { verify: true, authorities: undefined, certificate: undefined, key: undefined, serverName: undefined },
);
const request = { method: "GET", url: `http://${host}:${port}/`, headers: {} } as const;
const [resolved] = await Promise.all([
  systemNet.resolve(host),
  transport.send({ method: "GET", target: "/", headers: {}, body: undefined, signal: undefined }),
  systemNet.connect({ host, port }, { timeoutMs: 20_000 }),
  storage.call({ ...request, body: "" }),
  storage.transfer({ ...request, body: new Uint8Array() }),
  cloudHost(deps).call({ ...request, body: "" }),
  createOutsideHost({}).http({ ...request, body: "" }),
  createLoginHttp({})({ ...request, body: "" }, ""),
  queryMetricsServer(request.url, {}, deps.signal),
  reached.promise,
]);

console.log(JSON.stringify([...new Set([...resolved, ...addresses])]));
process.exit(0);
