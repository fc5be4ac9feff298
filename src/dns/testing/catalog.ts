/** Test helpers: a fake catalog, and a resolver that can be queried through its fast and slow paths. */
import { monotonicMs, wallMs, type Clock } from "../../lib/clock.ts";
import { silentLog } from "../../lib/log.ts";
import { noMetrics } from "../../lib/metrics.ts";
import { Retention } from "../../lib/retention/retention.ts";
import type { Net } from "../../lib/net.ts";
import { NetworkError } from "../../lib/errors/network-error.ts";
import { encodeMessage } from "../../wire/dns/encode.ts";
import { blankQuery, classInternet, type DnsMessage } from "../../wire/dns/message.ts";
import type { Rpc } from "../../wire/rpc/method.ts";
import {
  CheckServiceNode,
  IndexedCheckServiceNodes,
  IndexedNodeServices,
  Node,
} from "../../wire/structs/catalog.ts";
import { NodeService } from "../../wire/definitions/service.ts";
import { Recursors } from "../recursor.ts";
import { DnsResolver } from "../resolver.ts";
import type { DnsSettings } from "../settings.ts";
import { testSettings } from "./kit.ts";
import { untimedSlicer } from "../../lib/scheduling/scheduler.ts";

const unreachable = (): Promise<never> =>
  Promise.reject(new NetworkError("no network", { errno: "", address: undefined, cause: undefined }));
const noNet: Net = { connect: unreachable, listen: unreachable, bindUdp: unreachable, resolve: unreachable };

/** Fake catalog with one service. Responses stay valid until `change`. */
export class Catalog {
  nodes: readonly CheckServiceNode[];
  readCount = 0;
  retainedCount = 0;
  /** Read as an in-process server is. */
  readonly isLocal: boolean;
  /** Makes confirmations asynchronous, as those of a client agent are. */
  isRemote = false;
  lastContactMs = 0;
  #version = 0;

  constructor(nodes: readonly CheckServiceNode[], isLocal = false) {
    this.nodes = nodes;
    this.isLocal = isLocal;
  }

  change(nodes: readonly CheckServiceNode[]): void {
    this.nodes = nodes;
    this.#version += 1;
  }

  get rpc(): Rpc {
    const replyTo = (name: string, request: unknown): unknown => {
      this.readCount += 1;
      if (name === "Catalog.NodeServices") {
        const { Node: wanted } = request as { readonly Node: string };
        const node = this.nodes.find((one) => one.Node?.Node === wanted)?.Node ?? null;
        const NodeServices = node === null ? null : { Node: node, Services: {} };
        return IndexedNodeServices.make({ NodeServices });
      }

      const { ServiceName: service } = request as { readonly ServiceName: string };
      return IndexedCheckServiceNodes.make({ Nodes: service === "web" ? this.nodes : [] });
    };

    return {
      call: ({ name }, request) => Promise.resolve(replyTo(name, request) as never),
      retain: ({ name }, request) => {
        const version = this.#version;
        this.retainedCount += 1;
        const confirm = (): number | undefined =>
          version === this.#version ? this.lastContactMs : undefined;
        const dependency = {
          confirm: () => (this.isRemote ? Promise.resolve(confirm()) : confirm()),
          [Symbol.dispose]: () => void (this.retainedCount -= 1),
        };
        return Promise.resolve({ reply: replyTo(name, request) as never, dependency });
      },
    };
  }
}

/** A resolver with a mutable clock and settings. */
export interface ResolverFixture {
  readonly resolver: DnsResolver;
  readonly clock: { nowMs: number };
  settings: DnsSettings;
}

/** Creates a fixture. By default, random choices pick the first item. */
export function resolverFixture(
  catalog: Catalog,
  changed: Partial<DnsSettings> = {},
  {
    random = () => 0,
    rpc = () => catalog.rpc,
    retention = new Retention(),
    recursors,
  }: {
    readonly random?: (limit: number) => number;
    readonly rpc?: (clock: Clock) => Rpc;
    readonly retention?: Retention;
    readonly recursors?: Recursors;
  } = {},
): ResolverFixture {
  const now = { nowMs: 5_000 };
  const clock: Clock = {
    monotonicMs: () => monotonicMs(now.nowMs),
    wallMs: () => wallMs(now.nowMs),
    slicer: untimedSlicer(),
    after: () => ({ [Symbol.dispose]: () => undefined }),
  };

  const made: ResolverFixture = {
    settings: { ...testSettings, ...changed },
    clock: now,
    resolver: undefined as never,
  };
  const resolver = new DnsResolver({
    settings: () => made.settings,
    rpc: rpc(clock),
    recursors: recursors ?? new Recursors({ net: noNet, clock, log: silentLog, random }),
    clock,
    log: silentLog,
    metrics: noMetrics,
    timerLabels: [],
    retention,
    hasLocalCatalog: catalog.isLocal,
    token: () => "",
    random,
  });
  return Object.assign(made, { resolver });
}

export interface TestQuery {
  readonly name: string;
  readonly type: number;
  readonly ednsBytes?: number | undefined;
  readonly network?: "udp" | "tcp";
  readonly id?: number;
}

export function question({ name, type, ednsBytes, id = 7 }: TestQuery): DnsMessage {
  return {
    ...blankQuery,
    id,
    questions: [{ name, type, class: classInternet }],
    edns: ednsBytes === undefined ? undefined : { udpBytes: ednsBytes, subnet: undefined },
  };
}

/** Queries through the asynchronous path. */
export async function slow({ resolver, settings }: ResolverFixture, hints: TestQuery): Promise<Uint8Array> {
  const request = question(hints);
  const bytes = encodeMessage(request, { compress: false });
  const reply = await resolver.answer(request, bytes, {
    network: hints.network ?? "udp",
    address: "192.0.2.1",
  });
  if (reply.kind === "bytes") return reply.bytes;
  return encodeMessage(reply.message, { compress: settings.compression });
}

/** Queries through the shortcut. */
export async function quick(
  { resolver }: ResolverFixture,
  query: TestQuery,
): Promise<Uint8Array | undefined> {
  return resolver.shortcut(encodeMessage(question(query), { compress: false }), query.network ?? "udp");
}

/** An instance of `web`. */
export const instance = (
  index: number,
  more: { readonly address?: string; readonly node?: object } = {},
): CheckServiceNode =>
  CheckServiceNode.make({
    Node: Node.make({
      Node: `n${index}`,
      Address: `10.0.0.${(index % 250) + 1}`,
      Datacenter: "dc1",
      ...more.node,
    }),
    Service: NodeService.make({
      ID: "web",
      Service: "web",
      Port: 80 + (index % 7),
      Address: more.address ?? "",
    }),
  });
