import { describe, expect, test } from "bun:test";
import { completeWork } from "../../lib/async/sliced-work.ts";
import type { ResourceKind } from "../../mesh/envoy/resources.ts";
import { type Reply, type Resources, Session } from "./session.ts";
import type { Request, Resource } from "./subscription.ts";

const bytes = new Uint8Array([1]);
const quiet: Request = { nonce: "", refusal: undefined, subscribe: [], unsubscribe: [], versions: {} };

type Versions = Readonly<Record<string, string>>;

const valueOf = (version: string): Resource["value"] =>
  version.startsWith("{") ? (JSON.parse(version) as Resource["value"]) : version;

/** Resources whose JSON is their version. */
function resources(given: Partial<Record<ResourceKind, Versions>>): Resources {
  const of = (kind: ResourceKind): ReadonlyMap<string, Resource> =>
    new Map(
      Object.entries(given[kind] ?? {}).map(([name, version]) => [
        name,
        { version, value: valueOf(version) },
      ]),
    );
  return {
    cluster: of("cluster"),
    endpoint: of("endpoint"),
    listener: of("listener"),
    route: of("route"),
    secret: of("secret"),
  };
}

/** Fake proxy that ACKs everything except responses that contain the `stubborn` name. */
class Proxy {
  readonly session: Session;
  stubborn: string | undefined;
  refusals = 0;

  constructor({ isSotw = false, broken = "" } = {}) {
    this.session = new Session({ isSotw, encode: (_, name) => (name === broken ? undefined : bytes) });
  }

  request(kind: ResourceKind, ...subscribe: readonly string[]): void {
    this.session.receive(kind, { ...quiet, subscribe });
  }

  answers({ kind, nonce, put }: Reply): void {
    const isRefused = put.some(({ name }) => name === this.stubborn);
    if (this.session.receive(kind, { ...quiet, nonce, refusal: isRefused ? "no" : undefined })) {
      this.refusals += 1;
    }
  }

  /** Returns the responses sent before any ACK. */
  burst(): readonly string[] {
    return [...this.#replies()].map(shown);
  }

  /** Returns all responses, acknowledging each immediately. */
  receives(): readonly string[] {
    const received: string[] = [];
    for (const reply of this.#replies()) {
      received.push(shown(reply));
      this.answers(reply);
    }
    return received;
  }

  *#replies(): Generator<Reply> {
    const next = (): Reply | undefined => completeWork(this.session.next());
    for (let reply = next(); reply !== undefined; reply = next()) yield reply;
  }
}

function shown({ kind, put, removed }: Reply): string {
  return [
    kind,
    ...put.map(({ name, version }) => `${name}=${version}`),
    ...removed.map((name) => `-${name}`),
  ].join(" ");
}

const first = { cluster: { db: "c1" }, endpoint: { db: "e1" }, listener: { out: "l1" } };

/** Returns a proxy that has received all of `first`. */
function started(options: { readonly isSotw?: boolean } = {}): Proxy {
  const proxy = new Proxy(options);
  proxy.session.update(resources(first));
  proxy.request("cluster");
  proxy.request("endpoint", "db");
  proxy.request("listener");
  expect(proxy.receives()).toEqual(["cluster db=c1", "endpoint db=e1", "listener out=l1"]);
  return proxy;
}

describe("a proxy receives", () => {
  test("nothing before the first state, and then everything", () => {
    const proxy = new Proxy();
    proxy.request("cluster");
    expect(proxy.receives()).toEqual([]);
    proxy.session.update(resources({}));
    expect(proxy.receives()).toEqual(["cluster"]);
  });

  test("only changed resources, once", () => {
    const proxy = started();
    proxy.session.update(resources({ ...first, endpoint: { db: "e2", other: "e1" } }));
    expect(proxy.receives()).toEqual(["endpoint db=e2"]);
    proxy.session.update(resources({ ...first, endpoint: { db: "e2" } }));
    expect(proxy.receives()).toEqual([]);
  });

  test("listeners and routes after it ACKs the clusters, and cluster removals last", () => {
    const proxy = started();
    const next = { cluster: { api: "c1" }, endpoint: { api: "e1" }, listener: { out: "l2" } };
    proxy.session.update(resources(next));
    proxy.request("endpoint", "api");
    expect(proxy.burst()).toEqual(["cluster api=c1", "endpoint api=e1"]);
    proxy.session.receive("cluster", { ...quiet, nonce: "00000004" });
    expect(proxy.burst()).toEqual([]);
    proxy.session.receive("endpoint", { ...quiet, nonce: "00000005" });
    expect(proxy.burst()).toEqual(["listener out=l2"]);
    proxy.session.receive("listener", { ...quiet, nonce: "00000006" });
    expect(proxy.burst()).toEqual(["cluster -db"]);
  });

  test("the endpoints it is waiting for, even if their cluster was removed", () => {
    const proxy = started();
    const more = { cluster: { db: "c1", v2: "c1" }, endpoint: { db: "e1", v2: "e1" } };
    proxy.session.update(resources({ ...first, ...more }));
    expect(proxy.burst()).toEqual(["cluster v2=c1"]);
    proxy.session.update(resources(first));
    proxy.request("endpoint", "v2");
    expect(proxy.burst()).toEqual(["endpoint v2=e1"]);
    proxy.session.receive("cluster", { ...quiet, nonce: "00000004" });
    proxy.session.receive("endpoint", { ...quiet, nonce: "00000005" });
    expect(proxy.receives()).toEqual(["cluster -v2"]);
    proxy.session.update(resources(first));
    proxy.request("endpoint", "v2");
    expect(proxy.receives()).toEqual([]);
  });

  test("endpoints again after a cluster update, and routes after a listener update", () => {
    const proxy = started();
    const listener = { out: '{"rds":{"routeConfigName":"api"}}' };
    proxy.request("route", "api");
    proxy.session.update(resources({ ...first, listener, route: { api: "r1" } }));
    expect(proxy.receives()).toEqual([`listener out=${listener.out}`, "route api=r1"]);
    const newer = { out: `${listener.out} ` };
    proxy.session.update(
      resources({ ...first, cluster: { db: "c2" }, listener: newer, route: { api: "r1" } }),
    );
    expect(proxy.receives()).toEqual([
      "cluster db=c2",
      "endpoint db=e1",
      `listener out=${newer.out}`,
      "route api=r1",
    ]);
  });

  test("a resource again when it resubscribes", () => {
    const proxy = started();
    proxy.request("endpoint", "db");
    expect(proxy.receives()).toEqual(["endpoint db=e1"]);
    proxy.session.receive("endpoint", { ...quiet, unsubscribe: ["db"] });
    proxy.session.update(resources({ ...first, endpoint: { db: "e2" } }));
    expect(proxy.receives()).toEqual([]);
  });

  test("only the differences after an agent restart", () => {
    const proxy = new Proxy();
    proxy.session.update(resources({ ...first, cluster: { db: "c1", api: "c1" } }));
    proxy.session.receive("cluster", { ...quiet, versions: { db: "c1", old: "c1" } });
    proxy.session.receive("endpoint", { ...quiet, subscribe: ["db"], versions: { db: "e1" } });
    proxy.session.receive("listener", { ...quiet, subscribe: ["*"], versions: { out: "l1" } });
    expect(proxy.receives()).toEqual(["cluster api=c1", "listener", "cluster -old"]);
  });

  test("its existing endpoints again if their cluster changed while disconnected", () => {
    const proxy = new Proxy();
    proxy.session.update(resources({ cluster: { db: "c2" }, endpoint: { db: "e1" } }));
    proxy.session.receive("cluster", { ...quiet, versions: { db: "c1" } });
    expect(proxy.receives()).toEqual(["cluster db=c2"]);
    proxy.session.receive("endpoint", { ...quiet, subscribe: ["db"], versions: { db: "e1" } });
    expect(proxy.receives()).toEqual(["endpoint db=e1"]);
  });
});

describe("a proxy that NACKs", () => {
  test("gets the batch one resource at a time, and the bad one again only when it changes", () => {
    const proxy = started();
    proxy.stubborn = "bad";
    const listener = { out: "l2", bad: "l1" };
    proxy.session.update(resources({ ...first, listener }));
    expect(proxy.receives()).toEqual(["listener out=l2 bad=l1", "listener out=l2", "listener bad=l1"]);
    expect(proxy.refusals).toBe(2);
    proxy.session.update(resources({ ...first, listener: { ...listener, out: "l3" } }));
    expect(proxy.receives()).toEqual(["listener out=l3"]);
    proxy.session.update(resources({ ...first, listener: { out: "l3", bad: "l2" } }));
    expect(proxy.receives()).toEqual(["listener bad=l2"]);
  });

  test("never gets a resource that fails to encode", () => {
    const proxy = new Proxy({ broken: "db" });
    proxy.session.update(resources({ cluster: { db: "c1", api: "c1" } }));
    proxy.request("cluster");
    expect(proxy.receives()).toEqual(["cluster api=c1"]);
    proxy.session.update(resources({ cluster: { db: "c2", api: "c1" } }));
    expect(proxy.receives()).toEqual([]);
  });
});

test("SotW cluster responses list all clusters, including old ones until they are unreferenced", () => {
  const proxy = started({ isSotw: true });
  proxy.session.update(resources({ cluster: { api: "c1" }, listener: { out: "l2" } }));
  expect(proxy.receives()).toEqual(["cluster db=c1 api=c1", "listener out=l2", "cluster api=c1 -db"]);
});
