/** Keeps a check of each kind on an agent. Once all pass, a reload replaces them and the agent's certificate. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import type { SoakedAgent } from "./agents.ts";
import type { Authority } from "./authority.ts";
import type { CheckedServices } from "./checked-services.ts";

export interface CheckWorkloadDeps {
  readonly agent: SoakedAgent;
  readonly authority: Authority;
  readonly probes: CheckedServices["probes"];
  readonly intervalMs: number;
}

const intervalsPerTurn = 5;
const passTimeoutMs = 120_000;

export class CheckWorkload {
  /** Number of sets of checks that have passed. */
  passed = 0;
  readonly #deps: CheckWorkloadDeps;
  readonly #definitions: readonly (readonly [string, object])[];
  #loadedMs = 0;
  #dueMs = 0;

  constructor(deps: CheckWorkloadDeps) {
    const interval = `${deps.intervalMs}ms`;
    this.#deps = deps;
    this.#definitions = [
      ...Object.entries(deps.probes).map(([kind, probe]) => [kind, { ...probe, interval }] as const),
      ["ttl", { ttl: "10m" }],
      ["localAlias", { alias_service: "aliased" }],
      ["remoteAlias", { alias_node: "server" }],
    ];
  }

  /** Loads the next set. Its checks start as critical. */
  async load(): Promise<void> {
    const { agent, authority } = this.#deps;
    const checks = this.#definitions.map(([kind, check]) => ({ ...check, id: this.#idOf(kind), name: kind }));
    const services = [{ name: "aliased" }, { name: `checked-${this.passed}`, checks }];
    writeFileSync(join(agent.configDir, "checks.json"), JSON.stringify({ services }));
    await authority.issue(agent.role);

    await this.#send("PUT", "/v1/agent/reload");
    await this.#send("PUT", `/v1/agent/check/pass/${this.#idOf("ttl")}`);
    this.#loadedMs = performance.now();
  }

  /** Does nothing until a turn is due. Rejects if a check has not passed in time. */
  async turn(): Promise<void> {
    if (performance.now() < this.#dueMs) return;
    this.#dueMs = performance.now() + intervalsPerTurn * this.#deps.intervalMs;

    const text = await this.#send("GET", "/v1/agent/checks");
    const checks = JSON.parse(text) as Record<string, Record<"Status" | "Output", string>>;
    const failing = this.#definitions
      .map(([kind]) => this.#idOf(kind))
      .filter((id) => checks[id]?.Status !== "passing");

    if (failing.length === 0) {
      this.passed += 1;
      await this.load();
    } else if (performance.now() - this.#loadedMs > passTimeoutMs) {
      throw new Error(
        failing.map((id) => `check ${id} fails: ${checks[id]?.Output ?? "missing"}`).join("\n"),
      );
    }
  }

  #idOf(kind: string): string {
    return `${kind}-${this.passed}`;
  }

  async #send(method: string, path: string): Promise<string> {
    const response = await fetch(this.#deps.agent.url + path, {
      method,
      signal: AbortSignal.timeout(30_000),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text;
  }
}
