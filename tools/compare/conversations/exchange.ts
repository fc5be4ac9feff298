/** Sends HTTP, DNS or CLI requests to an agent and returns the raw response. */
import { spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { Agent, request as httpRequest, type IncomingHttpHeaders } from "node:http";
import { connect } from "node:net";
import { decode, encode, type Answer as DnsRecord, type Packet, type RecordClass } from "dns-packet";
import type { DnsQuestion } from "./scenario.ts";

export interface HttpAnswer {
  readonly kind: "http";
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}
export interface DnsAnswer {
  readonly kind: "dns";
  readonly rcode: string;
  readonly flags: string;
  /** `name ttl TYPE data` */
  readonly answer: readonly string[];
  readonly authority: readonly string[];
  readonly additional: readonly string[];
  /** Present only with an EDNS OPT record. */
  readonly opt?: { readonly subnet?: string };
  readonly bytes: number;
}
export interface CliAnswer {
  readonly kind: "cli";
  /** The exit code, or `signal SIGINT`. */
  readonly exit: number | string;
  readonly stdout: string;
  readonly stderr: string;
}
export interface NoResponse {
  readonly kind: "error";
  readonly error: string;
}
export type Answer = HttpAnswer | DnsAnswer | CliAnswer | NoResponse;

/** An exchange in progress. */
export interface Exchange {
  /** Never rejects. */
  readonly answer: Promise<Answer>;
  stop(signal?: NodeJS.Signals): void;
  /** Returns a command's output so far. */
  output(): string;
}

const httpTimeoutMs = 60_000;
const dnsTimeoutMs = 8_000;
const cliTimeoutMs = 60_000;

export function failure(error: unknown): NoResponse {
  return { kind: "error", error: error instanceof Error ? error.message : String(error) };
}

export interface HttpStepRequest {
  readonly port: number;
  readonly method: string;
  /** Sent verbatim. */
  readonly path: string;
  readonly headers: Readonly<Record<string, string>>;
  readonly body: Buffer | undefined;
}

/** Keep-alive connection pool. */
const connections = new Agent({ keepAlive: true });

export function sendHttp({ port, method, path, headers, body }: HttpStepRequest): Exchange {
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const length = body === undefined ? {} : { "Content-Length": String(body.length) };
  const options = {
    host: "127.0.0.1",
    port,
    method,
    path,
    headers: { ...headers, ...length },
    agent: connections,
  };
  const request = httpRequest(options, (response) => {
    const parts: Buffer[] = [];
    response.on("data", (part: Buffer) => parts.push(part));
    response.on("error", (error) => resolve(failure(error)));
    response.on("end", () =>
      resolve({
        kind: "http",
        status: response.statusCode ?? 0,
        headers: response.headers,
        body: Buffer.concat(parts),
      }),
    );
  });
  const stop = (): void => void request.destroy(new Error("stopped"));
  request.on("error", (error) => resolve(failure(error)));
  request.setTimeout(httpTimeoutMs, stop);
  request.end(body);
  return { answer: promise, stop, output: () => "" };
}

const classes: ReadonlyMap<number, RecordClass> = new Map([
  [3, "CH"],
  [4, "HS"],
  [255, "ANY"],
]);

function packetOf({ name, type, class: kind = 1, rd = true, edns }: DnsQuestion): Packet {
  const [ip = "", bits] = edns?.subnet?.split("/") ?? [];
  const subnet = { code: 8, type: "CLIENT_SUBNET", family: 1, sourcePrefixLength: Number(bits), ip };
  const opt = {
    type: "OPT",
    name: ".",
    udpPayloadSize: edns?.size ?? 4096,
    flags: 0,
    options: edns?.subnet === undefined ? [] : [subnet],
  };
  return {
    type: "query",
    id: Math.floor(Math.random() * 65_536),
    flags: rd ? 0x0100 : 0,
    questions: [{ name, type: type as "A", class: classes.get(kind) ?? "IN" }],
    additionals: edns === undefined ? [] : [opt as unknown as DnsRecord],
  };
}

export function sendDns(port: number, requested: DnsQuestion): Exchange {
  const query = encode(packetOf(requested));
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const over = (requested.tcp === true ? overTcp : overUdp)({ port, query, resolve });
  const timer = setTimeout(() => resolve(failure("timeout")), dnsTimeoutMs);
  const reply = promise.finally(() => {
    clearTimeout(timer);
    over();
  });
  return { answer: reply, stop: () => resolve(failure("stopped")), output: () => "" };
}

interface DnsTrip {
  readonly port: number;
  readonly query: Buffer;
  resolve(reply: Answer): void;
}

/** Returns a function that closes the socket. */
function overUdp({ port, query, resolve }: DnsTrip): () => void {
  const socket = createSocket("udp4");
  socket.on("error", (error) => resolve(failure(error)));
  socket.on("message", (message) => {
    if (message.readUInt16BE(0) === query.readUInt16BE(0)) resolve(readReply(message));
  });
  socket.send(query, port, "127.0.0.1");
  return () => void socket.close();
}

function overTcp({ port, query, resolve }: DnsTrip): () => void {
  const socket = connect(port, "127.0.0.1");
  let received = Buffer.alloc(0);
  socket.on("error", (error) => resolve(failure(error)));
  socket.on("close", () => resolve(failure("closed")));
  socket.on("data", (part: Buffer) => {
    received = Buffer.concat([received, part]);
    const end = received.length < 2 ? Number.POSITIVE_INFINITY : 2 + received.readUInt16BE(0);
    if (received.length >= end) resolve(readReply(received.subarray(2, end)));
  });
  const length = Buffer.alloc(2);
  length.writeUInt16BE(query.length);
  socket.write(Buffer.concat([length, query]));
  return () => void socket.destroy();
}

function readReply(message: Buffer): Answer {
  try {
    const packet = decode(message);
    const flags = (["qr", "aa", "tc", "rd", "ra"] as const).filter((name) => packet[`flag_${name}`]);
    const [reply, authority, additional] = [packet.answers, packet.authorities, packet.additionals].map(
      (records = []) => records.filter(({ type }) => type !== "OPT").map(recordText),
    );
    const opt = packet.additionals?.find((record) => record.type === "OPT");
    return {
      kind: "dns",
      rcode: (packet as typeof packet & { readonly rcode: string }).rcode,
      flags: flags.join(" "),
      answer: reply ?? [],
      authority: authority ?? [],
      additional: additional ?? [],
      ...(opt === undefined ? {} : { opt: subnetOf(opt) }),
      bytes: message.length,
    };
  } catch (error) {
    return failure(error);
  }
}

interface SubnetOption {
  readonly code: number;
  readonly ip: string;
  readonly sourcePrefixLength: number;
  readonly scopePrefixLength: number;
}

function subnetOf(record: DnsRecord): { readonly subnet?: string } {
  const { options } = record as unknown as { readonly options: readonly SubnetOption[] };
  const found = options.find(({ code }) => code === 8);
  if (found === undefined) return {};
  return { subnet: `${found.ip}/${found.sourcePrefixLength}/${found.scopePrefixLength}` };
}

const dotted = (name: string): string => (name === "." ? name : `${name}.`);

function recordText(record: DnsRecord): string {
  const ttl = "ttl" in record ? record.ttl : 0;
  return `${dotted(record.name)} ${ttl} ${record.type} ${dataText(record)}`;
}

function dataText(record: DnsRecord): string {
  // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- Consul returns no other types
  switch (record.type) {
    case "A":
    case "AAAA":
      return record.data;
    case "NS":
    case "CNAME":
    case "PTR":
      return dotted(record.data);
    case "SRV": {
      const { priority = 0, weight = 0, port, target } = record.data;
      return `${priority} ${weight} ${port} ${dotted(target)}`;
    }
    case "SOA": {
      const { mname, rname, serial, refresh, retry, expire, minimum } = record.data;
      return [dotted(mname), dotted(rname), serial, refresh, retry, expire, minimum].join(" ");
    }
    case "TXT":
      return [record.data]
        .flat()
        .map((text) => JSON.stringify(text.toString()))
        .join(" ");
    default:
      return "data" in record ? JSON.stringify(record.data) : "";
  }
}

export interface CliCall {
  readonly program: string;
  readonly args: readonly string[];
  readonly cwd: string;
  readonly stdin: string;
  /** Replaces this process's `CONSUL_*` variables. */
  readonly env: Readonly<Record<string, string>>;
}

/** Returns this process's environment without `CONSUL_*` variables. */
export function inheritedEnv(): Readonly<Record<string, string | undefined>> {
  return Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith("CONSUL_")));
}

export function runCommand({ program, args, cwd, stdin, env }: CliCall): Exchange {
  const child = spawn(program, args, { cwd, env: { ...inheritedEnv(), ...env } });
  let [stdout, stderr] = ["", ""];
  child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
  child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
  // A command may end before it has read everything.
  child.stdin.on("error", () => undefined);
  child.stdin.end(stdin);
  const { promise, resolve } = Promise.withResolvers<Answer>();
  const timer = setTimeout(() => child.kill("SIGKILL"), cliTimeoutMs);
  child.on("error", (error) => resolve(failure(error)));
  child.on("close", (code, signal) =>
    resolve({ kind: "cli", exit: signal === null ? (code ?? 0) : `signal ${signal}`, stdout, stderr }),
  );
  return {
    answer: promise.finally(() => clearTimeout(timer)),
    stop: (signal = "SIGTERM") => void child.kill(signal),
    output: () => stdout,
  };
}
