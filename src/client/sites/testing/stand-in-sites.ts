/** Small read-only imitations of sites, for tests with hundreds of them. Each has a path prefix of its own. */
import { must } from "../../../lib/assert.ts";
import { orAborted } from "../../../lib/async/or-aborted.ts";
import { NetworkError } from "../../../lib/errors/network-error.ts";
import { parseAddress } from "../../http/address.ts";
import { HttpClient } from "../../http/http-client.ts";
import { renderExchangeFailure } from "../../http/transport-text.ts";
import type { HttpTransport } from "../../http/transport.ts";
import { checkRequest } from "../../testing/known-request.ts";
import type { Site } from "../site.ts";
import { newStandIn, replyOf, type StandIn, type StandInReply } from "./stand-in.ts";

const memoryOrigin = "http://sites.test";
const noTls = { authorities: undefined, certificate: undefined, key: undefined, serverName: undefined };

export class StandInSites {
  readonly #standIns = new Map<string, StandIn>();

  /** Adds a healthy site. Tests may change the result at any time. */
  add(name: string, state: Partial<StandIn> = {}): StandIn {
    const standIn = { ...newStandIn(name), ...state };
    this.#standIns.set(name, standIn);
    return standIn;
  }

  get(name: string): StandIn {
    return must(this.#standIns.get(name), `${name} is a stand-in`);
  }

  /** Never settles for a frozen site, and rejects with `NetworkError` for one that refuses. */
  readonly respond = async ({
    target,
    body,
  }: {
    readonly target: string;
    readonly body?: unknown;
  }): Promise<StandInReply> => {
    const [, name = "", rest = ""] = /^\/([^/]*)(.*)$/u.exec(target) ?? [];
    const standIn = this.get(decodeURIComponent(name));
    if (rest.startsWith("/v1/")) checkRequest(rest.startsWith("/v1/txn") ? "PUT" : "GET", rest);
    standIn.requests.push(rest);
    if (standIn.fault === "refused") {
      throw new NetworkError("refused", { errno: "ECONNREFUSED", address: undefined, cause: undefined });
    }
    const reply =
      standIn.fault === "frozen"
        ? undefined
        : (standIn.intercept?.(rest) ??
          replyOf(standIn, rest, body instanceof Uint8Array ? new TextDecoder().decode(body) : String(body)));
    return reply === undefined || reply === "hang" ? new Promise<never>(() => undefined) : reply;
  };

  /** Returns a sites file in HCL. Pass the origin of `listenStandIns` for real connections. */
  file(origin = memoryOrigin): string {
    return Array.from(this.#standIns, ([name, { wave, labels }]) => {
      const pairs = Object.entries(labels).map(([key, value]) => `"${key}" = ${JSON.stringify(value)}`);
      return `site "${name}" { address = "${origin}/${name}"  wave = ${wave}  labels = { ${pairs.join(", ")} } }\n`;
    }).join("");
  }

  /** Returns sites whose clients call `respond` directly. */
  sites(): readonly Site[] {
    const transport: HttpTransport = {
      send: async (request) => {
        const { status, headers, body } = await orAborted(this.respond(request), request.signal);
        return { status, header: (name) => headers[name], body: chunksOf(body) };
      },
      close: () => undefined,
    };
    return Array.from(this.#standIns, ([name, { wave, labels }]) => {
      const address = `${memoryOrigin}/${name}`;
      const client = new HttpClient(transport, {
        ...parseAddress(address, false),
        token: "",
        renderFailure: renderExchangeFailure,
        basicAuth: undefined,
        tls: { ...noTls, verify: true },
        datacenter: undefined,
        namespace: undefined,
        partition: undefined,
      });
      return { name, wave, labels, address, uiUrl: `${address}/ui/`, client };
    });
  }
}

async function* chunksOf(body: string): AsyncGenerator<Uint8Array> {
  yield new TextEncoder().encode(body);
}
