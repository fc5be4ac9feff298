/**
 * Mock of the peering HTTP API, so that tests get peerings in every state without a second cluster. All other requests
 * go to the agent.
 */
import type { TestProxy } from "../../support/test-proxy.ts";

/** A peering as `/v1/peerings` returns it. */
export interface MockPeering {
  readonly Name: string;
  readonly State: string;
  readonly PeerServerAddresses?: readonly string[];
  readonly Remote?: { readonly Datacenter: string };
  readonly Meta?: Readonly<Record<string, string>>;
  readonly StreamStatus?: {
    readonly ImportedServices?: readonly string[];
    readonly ExportedServices?: readonly string[];
    readonly LastHeartbeat?: string;
    readonly LastReceive?: string;
    readonly LastSend?: string;
    readonly LastError?: string;
  };
}

/** Imported services by peer name, with the status of each instance. */
export type MockImports = Readonly<Record<string, Readonly<Record<string, readonly string[]>>>>;

export class PeeringMock {
  readonly peerings: MockPeering[] = [];
  imports: MockImports = {};
  /** Recorded non-GET requests. */
  readonly writes: { readonly path: string; readonly body: unknown }[] = [];
  /** Response that rejects the next write. */
  refusal: Response | undefined;

  /** Intercepts the requests at `gate`. */
  constructor(gate: TestProxy) {
    gate.answer = (url, request) => this.#respond(url, request);
  }

  #respond({ pathname, searchParams }: URL, request: Request): Response | Promise<Response> | undefined {
    const name = /^\/v1\/peering\/(?<name>[^/]+)$/u.exec(pathname)?.groups?.["name"];
    if (request.method !== "GET" && name !== undefined) return this.#write(name, request);
    if (pathname === "/v1/peerings") return json(this.peerings.map(toPeeringJson));
    if (name !== undefined) {
      const found = this.peerings.find(({ Name }) => Name === name);
      if (found !== undefined) return json(toPeeringJson(found));
      return new Response(`Peering not found for ${JSON.stringify(name)}`, { status: 404 });
    }
    const peer = searchParams.get("peer") ?? undefined;
    const isOfPeers = peer !== undefined || (searchParams.get("filter") ?? "").includes("PeerName");
    if (pathname === "/v1/internal/ui/services" && isOfPeers) return json(this.#summaries(peer));
    const service = /^\/v1\/health\/service\/(?<service>.+)$/u.exec(pathname)?.groups?.["service"];
    if (service !== undefined && peer !== undefined) return json(this.#instances(peer, service));
    return undefined;
  }

  async #write(name: string, request: Request): Promise<Response> {
    const { refusal } = this;
    this.refusal = undefined;
    if (refusal !== undefined) return refusal;
    const text = await request.text();
    const body = text === "" ? undefined : (JSON.parse(text) as { readonly PeerName: string });
    this.writes.push({ path: `${request.method} ${new URL(request.url).pathname}`, body });
    if (request.method === "DELETE") {
      const at = this.peerings.findIndex(({ Name }) => Name === name);
      this.peerings.splice(at, 1, { ...this.peerings[at], Name: name, State: "DELETING" });
      return new Response("");
    }
    const State = name === "token" ? "PENDING" : "ACTIVE";
    this.peerings.push({ Name: body?.PeerName ?? "", State });
    return json(name === "token" ? { PeeringToken: "dG9rZW4=" } : {});
  }

  #summaries(wanted: string | undefined): readonly unknown[] {
    return Object.entries(this.imports)
      .filter(([peer]) => wanted === undefined || peer === wanted)
      .flatMap(([PeerName, services]) =>
        Object.entries(services).map(([Name, states]) => ({
          Name,
          PeerName,
          Tags: ["v1"],
          Nodes: states.map((_, at) => `${Name}-${at}`),
          InstanceCount: states.length,
          ChecksPassing: states.filter((state) => state === "passing").length,
          ChecksCritical: states.filter((state) => state === "critical").length,
          InstancesCritical: states.filter((state) => state === "critical").length,
        })),
      );
  }

  #instances(PeerName: string, Service: string): readonly unknown[] {
    return (this.imports[PeerName]?.[Service] ?? []).map((Status, at) => ({
      Node: { Node: `${Service}-${at}`, Address: `10.9.0.${at + 1}`, PeerName },
      Service: { ID: `${Service}-${at}`, Service, Port: 80, Tags: ["v1"], PeerName },
      Checks: [
        {
          Node: `${Service}-${at}`,
          CheckID: "overall",
          Name: "overall",
          Status,
          ServiceID: `${Service}-${at}`,
          PeerName,
        },
      ],
    }));
  }
}

/** Adds the ID and indexes that an agent assigns. */
function toPeeringJson(peering: MockPeering): unknown {
  return { ID: `id-of-${peering.Name}`, CreateIndex: 1, ModifyIndex: 1, ...peering };
}

function json(value: unknown): Response {
  return Response.json(value, { headers: { "X-Consul-Index": "7" } });
}
