/** An ADS client without a data plane. It speaks delta xDS and subscribes to the resources that others reference. */
import {
  connect,
  type ClientHttp2Session,
  type ClientHttp2Stream,
  type IncomingHttpHeaders,
} from "node:http2";
import { resourceTypes, type ResourceKind } from "../../src/mesh/envoy/resources.ts";
import { typePrefix } from "../../src/wire/envoy/type-names.ts";
import { encodeGrpcMessage, GrpcFrames } from "../../src/wire/grpc/framing.ts";
import { ProtoWriter } from "../../src/wire/protobuf/encode.ts";
import { ProtoMessage } from "../../src/wire/protobuf/testing/raw-message.ts";

export interface AdsProxyOptions {
  readonly host?: string;
  readonly grpcPort: number;
  /** Service ID of the proxy's registration. */
  readonly id: string;
  readonly token?: string;
  /** Defaults to 16 MiB. */
  readonly responseBytesMax?: number;
}

const kinds = new Map(
  (Object.keys(resourceTypes) as ResourceKind[]).map((kind) => [typePrefix + resourceTypes[kind], kind]),
);

/** Resource kinds that are subscribed to by name. */
type Named = "endpoint" | "route" | "secret";
type Names = Readonly<Partial<Record<Named, readonly string[]>>>;

export class AdsProxy implements Disposable {
  readonly #session: ClientHttp2Session;
  readonly #stream: ClientHttp2Stream;
  readonly #subscribed: Readonly<Record<Named, Set<string>>> = {
    endpoint: new Set(),
    route: new Set(),
    secret: new Set(),
  };
  readonly #resources = new Map<string, Uint8Array>();
  readonly #watchers = new Set<() => void>();
  #end: string | undefined;

  constructor({ host = "127.0.0.1", grpcPort, id, token, responseBytesMax = 16 << 20 }: AdsProxyOptions) {
    this.#session = connect(`http://${host}:${grpcPort}`);
    // Errors surface when the stream ends.
    this.#session.on("error", () => undefined);
    const stream = this.#session.request({
      ":method": "POST",
      ":path": "/envoy.service.discovery.v3.AggregatedDiscoveryService/DeltaAggregatedResources",
      "content-type": "application/grpc",
      te: "trailers",
      ...(token === undefined ? {} : { "x-consul-token": token }),
    });
    this.#stream = stream;
    const frames = new GrpcFrames(responseBytesMax);
    const onHeaders = (headers: IncomingHttpHeaders): void => {
      const { "grpc-status": code, "grpc-message": text } = headers;
      if (typeof code !== "string") return;
      this.#end = `${code} ${decodeURIComponent(typeof text === "string" ? text : "")}`;
    };
    stream.on("response", onHeaders).on("trailers", onHeaders);
    stream.on("data", (piece: Uint8Array) => {
      for (const message of frames.push(piece)) this.#handleResponse(new ProtoMessage(message));
    });
    stream.on("error", (error) => (this.#end ??= error.message));
    stream.on("close", () => {
      this.#end ??= "closed";
      this.#wake();
    });
    this.#sendRequest("cluster", { node: nodeOf(id) });
    this.#sendRequest("listener");
  }

  /** gRPC status and message that ended the stream; `undefined` while it is open. */
  get end(): string | undefined {
    return this.#end;
  }

  /** Returns the encoded resource, if received. */
  bytesOf(kind: ResourceKind, name: string): Uint8Array | undefined {
    return this.#resources.get(`${kind} ${name}`);
  }

  /** All received resources, as `KIND NAME`. */
  get names(): readonly string[] {
    return [...this.#resources.keys()].toSorted();
  }

  /** Resolves as soon as `predicate` holds, checked now and after each message. Rejects if the stream ends first. */
  until(predicate: () => boolean): Promise<void> {
    return new Promise((resolve, reject) => {
      const check = (): void => {
        const hasCome = predicate();
        if (!hasCome && this.#end === undefined) return;
        this.#watchers.delete(check);
        if (hasCome) resolve();
        else reject(new Error(`the stream ended: ${this.#end}`));
      };
      this.#watchers.add(check);
      check();
    });
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }

  #handleResponse(message: ProtoMessage): void {
    const kind = kinds.get(message.text(4));
    if (kind === undefined) throw new Error(`nobody asked for ${message.text(4)}`);
    this.#sendRequest(kind, { nonce: message.text(5) });
    const references: Names[] = [];
    for (const resource of message.messages(2)) {
      const name = resource.text(3);
      const bytes = resource.message(2)?.bytes(2) ?? new Uint8Array(0);
      this.#resources.set(`${kind} ${name}`, bytes);
      if (kind === "cluster") references.push(namedByCluster(name, new ProtoMessage(bytes)));
      if (kind === "listener") references.push(namedByListener(new ProtoMessage(bytes)));
    }
    this.#subscribe(references);
    for (const name of message.texts(6)) this.#resources.delete(`${kind} ${name}`);
    this.#wake();
  }

  /** Sends one request for each kind, however many resources a response refers to. */
  #subscribe(references: readonly Names[]): void {
    for (const other of ["endpoint", "route", "secret"] as const) {
      const named = new Set(references.flatMap((names) => names[other] ?? []));
      const subscribe = [...named].filter((one) => !this.#subscribed[other].has(one));
      for (const one of subscribe) this.#subscribed[other].add(one);
      if (subscribe.length > 0) this.#sendRequest(other, { subscribe });
    }
  }

  #sendRequest(
    kind: ResourceKind,
    o: { readonly node?: Uint8Array; readonly nonce?: string; readonly subscribe?: readonly string[] } = {},
  ): void {
    const writer = new ProtoWriter();
    if (o.node !== undefined) writer.chunk(1, o.node);
    writer.text(2, typePrefix + resourceTypes[kind]);
    for (const name of o.subscribe ?? []) writer.text(3, name);
    writer.text(6, o.nonce ?? "");
    if (!this.#stream.destroyed) this.#stream.write(encodeGrpcMessage(writer.bytes()));
  }

  #wake(): void {
    for (const check of this.#watchers) check();
  }
}

/** Encodes the `Node` message of an Envoy 1.26.6. */
function nodeOf(id: string): Uint8Array {
  const version = new ProtoWriter();
  for (const [at, part] of [1, 26, 6].entries()) version.int(at + 1, part);
  const build = new ProtoWriter();
  build.chunk(1, version.bytes());
  const node = new ProtoWriter();
  node.text(1, id);
  node.text(2, id);
  node.text(6, "envoy");
  node.chunk(8, build.bytes());
  return node.bytes();
}

/** All messages at the end of a path of field numbers. Sources: `cluster.proto`, `listener.proto`, `tls.proto`. */
function within(message: ProtoMessage, path: readonly number[]): readonly ProtoMessage[] {
  return path.reduce<readonly ProtoMessage[]>(
    (all, field) => all.flatMap((one) => one.messages(field)),
    [message],
  );
}

const eds = 3;

function namedByCluster(name: string, cluster: ProtoMessage): Names {
  return {
    endpoint: cluster.int(2) === eds ? [name] : [],
    secret: secretsOf(within(cluster, [24, 3, 2, 1])),
  };
}

function namedByListener(listener: ProtoMessage): Names {
  const managers = within(listener, [3, 3, 4]).filter((any) =>
    any.text(1).endsWith(".HttpConnectionManager"),
  );
  return {
    route: managers.flatMap((any) => within(any, [2, 3])).map((rds) => rds.text(2)),
    secret: secretsOf(within(listener, [3, 6, 3, 2, 1])),
  };
}

/** Returns the SDS secret names in TLS contexts: certificates and validation contexts. */
function secretsOf(contexts: readonly ProtoMessage[]): readonly string[] {
  return contexts.flatMap((one) => [...one.messages(6), ...one.messages(7)]).map((secret) => secret.text(1));
}
