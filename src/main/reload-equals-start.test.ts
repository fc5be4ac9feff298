/** A reload leaves what a start with the same configuration leaves; so does a new registration. */
import { expect, test } from "bun:test";
import * as fc from "fast-check";
import type { CheckIo } from "../agent/checks/io.ts";
import { FakeCatalog, MemoryFiles, testAgent, testSettings, type TestAgent } from "../agent/testing/kit.ts";
import { AgentWatches } from "../agent/watches/agent-watches.ts";
import type { LoadedConfig } from "../config/load.ts";
import { testLoad } from "../config/testing/kit.ts";
import { silentLog } from "../lib/log.ts";
import type { CheckKind } from "../wire/definitions/check-kinds.ts";
import { ServiceDefinition } from "../wire/definitions/service.ts";
import type { RpcMethod } from "../wire/rpc/method.ts";
import { agentReload } from "./agent-settings.ts";

const kinds: Record<Exclude<CheckKind, "">, (host: string, interval: string) => object> = {
  http: (host, interval) => ({ http: `http://${host}/`, interval }),
  tcp: (host, interval) => ({ tcp: `${host}:1`, interval }),
  udp: (host, interval) => ({ udp: `${host}:1`, interval }),
  grpc: (host, interval) => ({ grpc: `${host}:1`, interval }),
  h2ping: (host, interval) => ({ h2ping: `${host}:1`, interval }),
  script: (host, interval) => ({ args: [host], interval }),
  docker: (host, interval) => ({ docker_container_id: host, args: ["x"], interval }),
  os_service: (host, interval) => ({ os_service: host, interval }),
  ttl: (_, ttl) => ({ ttl }),
  alias: (host) => ({ alias_service: "cache", ...(host === "up" && { alias_node: "other" }) }),
};

const oneOf = fc.constantFrom;
const some = (fields: Record<string, fc.Arbitrary<unknown>>) => fc.record(fields, { requiredKeys: [] });
const token = oneOf("one", "two");
const check = fc
  .tuple(
    oneOf(...Object.values(kinds)),
    oneOf("up", "down"),
    oneOf("20s", "30s"),
    some({
      status: oneOf("passing", "critical"),
      notes: oneOf("a", "b"),
      failures_before_critical: oneOf(0, 2),
      deregister_critical_service_after: oneOf("3m", "1h"),
    }),
  )
  .map(([kind, host, interval, options]) => ({ ...kind(host, interval), ...options }));
const service = (name: string, more: Record<string, fc.Arbitrary<unknown>> = {}) =>
  some({
    tags: fc.subarray(["a", "b"]),
    checks: fc.array(check, { minLength: 1, maxLength: 2 }),
    ...more,
  }).map((fields) => ({ name, port: 80, ...fields }));
const connect = fc.boolean().map((checks) => ({ sidecar_service: { proxy: { expose: { checks } } } }));
const watch = fc
  .tuple(
    oneOf(
      { type: "key", key: "a" },
      { type: "keyprefix", prefix: "a" },
      { type: "services" },
      { type: "nodes" },
      { type: "service", service: "web" },
      { type: "checks" },
      { type: "event" },
    ),
    some({ token }),
  )
  .map(([spec, options]) => ({ ...spec, ...options, args: ["handler"] }));
const configuration = fc
  .tuple(
    fc.option(service("web", { connect, token })),
    service("db", { token }),
    fc.option(fc.tuple(check, oneOf("", "db"))),
    some({
      watches: fc.array(watch, { maxLength: 3 }),
      node_meta: some({ rack: oneOf("1", "2") }),
      discard_check_output: fc.boolean(),
      acl: fc.record({
        tokens: some({ default: token, agent: token, config_file_service_registration: token }),
      }),
    }),
  )
  .map(([web, db, single, keys]) => ({
    ...keys,
    services: web === null ? [db] : [web, db, { name: "cache" }],
    checks: single === null ? [] : [{ ...single[0], name: "single", service_id: single[1] }],
  }));

const load = (file: object): LoadedConfig =>
  testLoad("-config-file f.json", { "f.json": { ...file, enable_local_script_checks: true } });

/** Holds the queries of remote aliases and of watches open. */
class Servers extends FakeCatalog {
  readonly queries = new Map<AbortSignal, string>();

  override call<Q, R>(method: RpcMethod<Q, R>, request: Q, signal?: AbortSignal): Promise<R> {
    if (signal === undefined) return super.call(method, request);
    const { MinQueryIndex } = request as { readonly MinQueryIndex: number };
    return MinQueryIndex > 0 ? this.hold(signal, request) : Promise.resolve(method.reply.zero);
  }

  hold(signal: AbortSignal, query: unknown): Promise<never> {
    this.queries.set(signal, JSON.stringify(query));
    return new Promise(() => undefined);
  }
}

class World {
  readonly #servers = new Servers();
  readonly #files = new MemoryFiles();
  readonly #parts: TestAgent;
  readonly #watches: AgentWatches;
  #probes: string[] = [];

  static async start(file: object): Promise<World> {
    const world = new World(load(file));
    await world.#parts.agent.start();
    return world;
  }

  constructor({ config, tokens }: LoadedConfig) {
    const fail =
      (kind: string) =>
      (probe: unknown): Promise<never> => {
        this.#probes.push(`${kind} ${JSON.stringify(probe)}`);
        return Promise.reject(new Error(`${kind} failed`));
      };
    const io: CheckIo = {
      http: fail("http"),
      udp: fail("udp"),
      h2ping: fail("h2ping"),
      grpc: fail("grpc"),
      docker: fail("docker"),
      run: fail("run"),
      tcp: (probe) =>
        fail("tcp")(probe).catch((error: unknown) =>
          probe.address === "up:1" ? undefined : Promise.reject(error),
        ),
    };
    const { discardOutput } = config.checksConfig;
    const checks = {
      ...testSettings.checks,
      enableLocalScripts: true,
      enableRemoteScripts: true,
      updateIntervalMs: 0,
      discardOutput,
    };
    const settings = { definitions: config, nodeMeta: config.nodeMeta, checks };
    this.#parts = testAgent({ settings, io, catalog: this.#servers, files: this.#files });
    const { agent, clock } = this.#parts;
    agent.tokens.reload(tokens);
    this.#watches = new AgentWatches({
      tokens: agent.tokens,
      clock,
      io,
      log: silentLog,
      shell: ["sh", "-c"],
      hasHttp: true,
      open: (one) => ({
        read: (_, signal) => this.#servers.hold(signal, [one.spec, one.token || agent.tokens.user]),
      }),
    });
    this.#watches.replace(config.watches);
  }

  async reload(file: object): Promise<void> {
    await this.#parts.clock.pass(1_000);
    const loaded = load(file);
    await this.#parts.agent.reload(agentReload(loaded), this.#watches.prepareReload(loaded.config.watches));
  }

  async register(given: object): Promise<void> {
    const definition = ServiceDefinition.fromJson(
      JSON.parse(JSON.stringify(load({ service: given }).config.services[0])),
      "",
    );
    await this.#parts.agent.registrar.registerService(definition, { token: "", replaceExistingChecks: true });
    await this.#parts.clock.pass(1_000);
  }

  /** Describes the second minute from now, and the services that outlive `deregister_critical_service_after`. */
  async observe(): Promise<unknown> {
    const { agent, clock } = this.#parts;
    const { services, checks, queries } = this.#servers;
    await clock.pass(65_000);
    this.#probes = [];
    await clock.pass(60_000);
    // A TTL check has a state file unless it began as critical, and a second registration keeps the first one's status.
    const ttlStates = [...checks].flatMap(([id, { Type }]) => (Type === "ttl" ? `checks/state:${id}` : []));
    const seen = {
      // An exposed check keeps the port that it has.
      probes: this.#probes.map((text) => text.replaceAll(/215\d\d/gu, "PORT")).toSorted(),
      exposed: agent.registrar.exposedChecks({ serviceId: "web", proxyId: "web-sidecar-proxy" }).length,
      queries: [...queries].flatMap(([signal, text]) => (signal.aborted ? [] : text)).toSorted(),
      timers: clock.timerCount,
      stats: agent.stats(),
      files: [...this.#files.stored.keys()].filter((name) => !ttlStates.includes(name)).toSorted(),
      tokens: Object.fromEntries(
        [...agent.state.services, ...agent.state.checks].map(([id, row]) => [id, row.token]),
      ),
      node: this.#servers.node,
      services: Object.fromEntries(services),
      checks: Object.fromEntries(
        [...checks].map(([id, one]) => [
          id,
          { ...one, ExposedPort: one.ExposedPort > 0, Output: one.Type === "alias" ? "" : one.Output },
        ]),
      ),
    };
    await clock.pass(420_000);
    return { ...seen, survivors: [...services.keys()].toSorted() };
  }
}

const slowMs = 120_000;

test(
  "a reload equals a fresh start",
  async () => {
    const property = fc.property(configuration, configuration, async (first, second) => {
      const [reloaded, fresh] = [await World.start(first), await World.start(second)];
      await reloaded.reload(second);
      expect(await reloaded.observe()).toEqual(await fresh.observe());
    });
    await fc.assert(property, { numRuns: 100 });
  },
  slowMs,
);

test(
  "a reload that fails changes nothing",
  async () => {
    const property = fc.property(configuration, configuration, async (first, second) => {
      const [reloaded, fresh] = [await World.start(first), await World.start(first)];
      const invalid = { ...second, checks: [{ name: "orphan", service_id: "missing", ttl: "1s" }] };
      expect(await reloaded.reload(invalid).catch(String)).toContain("missing");
      expect(await reloaded.observe()).toEqual(await fresh.observe());
    });
    await fc.assert(property, { numRuns: 20 });
  },
  slowMs,
);

test(
  "registering again equals registering once",
  async () => {
    const property = fc.property(service("web"), service("web"), async (first, second) => {
      const [twice, once] = [await World.start({}), await World.start({})];
      await twice.register(first);
      for (const world of [twice, once]) await world.register(second);
      expect(await twice.observe()).toEqual(await once.observe());
    });
    const withTtl = (status: string) => ({ name: "web", port: 80, checks: [{ ttl: "20s", status }] });
    await fc.assert(property, { numRuns: 100, examples: [[withTtl("critical"), withTtl("passing")]] });
  },
  slowMs,
);
