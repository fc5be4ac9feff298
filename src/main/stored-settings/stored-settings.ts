/** Warns when a stored value overrides a key that the configuration sets. Never writes, and logs no value. */
import type { Config } from "../../config/config.ts";
import { storedKeys, type StoredKeyInfo } from "../../config/keys/keys.ts";
import { unreachable } from "../../lib/assert.ts";
import type { Clock } from "../../lib/clock.ts";
import { isSameValue } from "../../lib/collections/same-value.ts";
import type { Log } from "../../lib/log.ts";
import type { Consensus } from "../../ports/consensus.ts";
import type { Scope } from "../../state/store/scope.ts";
import {
  compareKeyring,
  compareNodeId,
  compareToken,
  hasKeyring,
  type KeyPools,
  type LocalValues,
} from "./local-values.ts";
import { compareAutopilot, compareCa, compareEntries } from "./log-values.ts";
import type { Configured, Difference } from "./difference.ts";

const pollMs = 500;

export interface StoredSettingsDeps extends LocalValues {
  readonly log: Log;
  readonly clock: Pick<Clock, "after">;
}

export interface RunningParts {
  readonly pools: KeyPools;
  /** Servers only, like `store`. */
  readonly consensus: Pick<Consensus, "status"> | undefined;
  readonly store?: Scope | undefined;
}

export class StoredSettings implements Disposable {
  readonly #deps: StoredSettingsDeps;
  #configured: Configured;
  #running: RunningParts | undefined;
  /** By key, the differences that were logged and still hold. */
  readonly #logged = new Map<string, readonly Difference[]>();
  /** Index that this server must apply first: a replay of the log passes through outdated values. */
  #awaitedIndex = Infinity;
  #timer: Disposable | undefined;

  /** Compares at once what needs no running agent. */
  constructor(deps: StoredSettingsDeps, configured: Configured) {
    this.#deps = deps;
    this.#configured = configured;
    this.#report();
  }

  attach(running: RunningParts): void {
    this.#running = running;
    this.#report();
  }

  reload(configured: Configured): void {
    this.#configured = configured;
    this.#report();
  }

  /** Returns the keys that a restart with this configuration would not apply. */
  overriddenKeys(next: Config): readonly string[] {
    const { started, nodeId } = this.#deps;
    const paths = storedKeys.filter((key) => this.#outlastsRestart(key, next)).map(({ path }) => path);
    // A configured ID replaces the stored one, which otherwise stays.
    const keepsId = started.dataDir !== undefined && (next.nodeId ?? nodeId) === nodeId;
    return keepsId ? [...paths, "node_id"] : paths;
  }

  [Symbol.dispose](): void {
    this.#timer?.[Symbol.dispose]();
    this.#running = undefined;
  }

  #outlastsRestart({ path, stored: { store } }: StoredKeyInfo, next: Config): boolean {
    const { started } = this.#deps;
    switch (store) {
      case "autopilot":
      case "ca":
      case "entries":
        // It also sets the interval at which a server polls etcd.
        if (path === "autopilot.last_contact_threshold" && next.etcd !== undefined) return false;
        if (!started.server) return !next.server;
        return isLogDurable(started) && this.#running?.consensus?.status().lastIndex !== 0;
      case "keyring":
        return this.#running !== undefined && hasKeyring(this.#running.pools, [started, next]);
      case "node-id":
      case "tokens":
        return started.dataDir !== undefined;
      default:
        return unreachable(store);
    }
  }

  #report(): void {
    this.#timer?.[Symbol.dispose]();
    let isComplete = true;
    for (const key of storedKeys) {
      const differences = this.#configured.explicitKeys.includes(key.path) ? this.#compare(key) : [];
      if (differences === undefined) isComplete = false;
      else this.#warn(key, differences);
    }
    if (isComplete || this.#running === undefined) return;
    this.#timer = this.#deps.clock.after(pollMs, () => this.#report());
  }

  /** Returns `undefined` until the stored value is known. */
  #compare({ path, stored: { store } }: StoredKeyInfo): readonly Difference[] | undefined {
    const { config } = this.#configured;
    switch (store) {
      case "autopilot":
        return this.#inLog((scope) => compareAutopilot(scope, config, path));
      case "ca":
        return this.#inLog((scope) => compareCa(scope, config, path));
      case "entries":
        return this.#inLog((scope) => compareEntries(scope, config));
      case "keyring":
        return this.#running && compareKeyring(this.#running.pools, this.#deps.started, config);
      case "node-id":
        return compareNodeId(this.#deps, config);
      case "tokens":
        return compareToken(this.#deps, this.#configured, path);
      default:
        return unreachable(store);
    }
  }

  #inLog(compare: (scope: Scope) => readonly Difference[] | undefined): readonly Difference[] | undefined {
    if (!this.#deps.started.server) return [];
    const { consensus, store } = this.#running ?? {};
    if (consensus === undefined || store === undefined) return undefined;

    const { leaderId, lastIndex, leaderCommitIndex = 0, appliedIndex } = consensus.status();
    const endIndex = Math.max(lastIndex, leaderCommitIndex);
    // Keeps the lowest, because a busy server never reaches the end of its log.
    if (leaderId !== undefined && endIndex > 0) this.#awaitedIndex = Math.min(this.#awaitedIndex, endIndex);
    return appliedIndex >= this.#awaitedIndex ? compare(store) : undefined;
  }

  #warn({ path, stored }: StoredKeyInfo, differences: readonly Difference[]): void {
    const logged = this.#logged.get(path) ?? [];
    this.#logged.set(path, differences);
    const remedy = `To change the stored value, ${stored.remedy.replaceAll("`", '"')}. To keep it, correct the configuration.`;
    for (const { fields } of differences.filter((one) => !logged.some((old) => isSameValue(old, one)))) {
      this.#deps.log.warn(`The value of '${path}' has no effect, because another one is stored`, {
        suggested_action: remedy,
        ...fields,
      });
    }
  }
}

function isLogDurable({ dataDir, etcd }: Config): boolean {
  return dataDir !== undefined || etcd !== undefined;
}
