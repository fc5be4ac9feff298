/**
 * Cluster membership: the latest and the committed configuration, and single-server changes.
 *
 * A configuration takes effect when its entry is appended, and is rolled back if that entry is truncated. Each change
 * adds or removes at most one voter, so any old quorum overlaps any new one and no joint consensus is needed. At most
 * one change is uncommitted, so one previous configuration is enough for rollback (R10).
 *
 * Source: Ongaro 2014, §4.1.
 */
import { assert, unreachable } from "../../lib/assert.ts";
import { logIndex, type LogIndex } from "../../domain/log-index.ts";
import type { ConfigurationChange } from "./effects.ts";
import type { Configuration, Server, ServerId } from "./entry.ts";
import type { Header } from "./messages.ts";
import type { Rules } from "./rules.ts";

/** Nominal index of a configuration that `peers.json` forced, as in hashicorp/raft. No log entry holds it. */
export const recoveredConfigurationIndex = logIndex(1);

/** A configuration and its log index; 0 if there is none. */
export interface IndexedConfiguration {
  readonly configuration: Configuration;
  readonly index: LogIndex;
}

/** Tracks the configurations in one server's log. */
export class Membership {
  readonly #rules: Rules;
  #latest: IndexedConfiguration;
  #committed: IndexedConfiguration;
  #voters: readonly ServerId[] = [];

  constructor(rules: Rules, start: IndexedConfiguration) {
    this.#rules = rules;
    this.#latest = start;
    this.#committed = start;
    this.#use(start);
  }

  /** The configuration in effect, committed or not. */
  get latest(): IndexedConfiguration {
    return this.#latest;
  }
  /** Latest configuration known to be committed. Equals `latest` if no change is pending. */
  get committed(): IndexedConfiguration {
    return this.#committed;
  }
  /** Voter IDs of the latest configuration. */
  get voters(): readonly ServerId[] {
    return this.#voters;
  }

  /** IDs of the other servers of the latest configuration. */
  get nonvoters(): readonly ServerId[] {
    return this.#latest.configuration.servers.flatMap(({ id }) => (this.isVoter(id) ? [] : [id]));
  }

  isVoter(id: ServerId): boolean {
    return this.#voters.includes(id);
  }

  /**
   * Reports whether `id` may campaign: it is a voter, or its removal or demotion is not yet committed.
   *
   * hashicorp/raft allows only voters of the latest configuration. A server that holds the uncommitted entry removing
   * itself then cannot campaign, yet denies its vote to servers with shorter logs, so no leader is elected
   * (Ongaro 2014, §4.2.2).
   */
  mayCampaign(id: ServerId): boolean {
    if (this.isVoter(id)) return true;
    const { servers } = this.#committed.configuration;
    return this.#committed !== this.#latest && servers.some((s) => s.id === id && this.#rules.isVoter(s));
  }

  /** Looks up a server by ID. O(servers). */
  find(id: ServerId): Server | undefined {
    return this.#latest.configuration.servers.find((server) => server.id === id);
  }

  /**
   * Reports whether another member answered a request for `to`, having moved to that address. Its response would
   * count twice (R20). A new server on the address has no vote of its own, and counts as in hashicorp/raft.
   */
  isMisdirected(to: ServerId, { id }: Header): boolean {
    return id !== undefined && id !== to && this.find(id) !== undefined;
  }

  /** Looks up a server by address, for peers that send no ID. O(servers). */
  findByAddress(address: string): Server | undefined {
    return this.#latest.configuration.servers.find((server) => server.address === address);
  }

  /**
   * Applies an appended configuration. The previous one must be committed, or no leader would have appended this one.
   */
  append(indexed: IndexedConfiguration): void {
    assert(indexed.index > this.#latest.index, "configurations are appended in order");
    this.#committed = this.#latest;
    this.#use(indexed);
  }

  /** Rolls back to the committed configuration if the latest one is at or after `from`. */
  truncateFrom(from: LogIndex): void {
    if (this.#latest.index < from) return;
    assert(this.#committed.index < from, "a committed configuration must not be truncated");
    this.#use(this.#committed);
  }

  /** Marks the latest configuration as committed once `commitIndex` reaches it. */
  commit(commitIndex: LogIndex): void {
    if (commitIndex >= this.#latest.index) this.#committed = this.#latest;
  }

  /** Resets both configurations after a snapshot has replaced the log. */
  restart(indexed: IndexedConfiguration): void {
    this.#committed = indexed;
    this.#use(indexed);
  }

  #use(indexed: IndexedConfiguration): void {
    this.#latest = indexed;
    this.#voters = indexed.configuration.servers.filter((s) => this.#rules.isVoter(s)).map((s) => s.id);
  }
}

/** Returns `current` with `change` applied, or undefined if the change is invalid. */
export function changedConfiguration(
  current: Configuration,
  change: ConfigurationChange,
): Configuration | undefined {
  const servers = changedServers(current.servers, change);
  return servers !== undefined && isValidConfiguration({ servers }) ? { servers } : undefined;
}

/** Reports whether IDs and addresses are unique, addresses are not empty, and there is at least one voter. */
export function isValidConfiguration(configuration: Configuration): boolean {
  const { servers } = configuration;
  const ids = new Set(servers.map((server) => server.id));
  const addresses = new Set(servers.map((server) => server.address));
  return (
    ids.size === servers.length &&
    addresses.size === servers.length &&
    !addresses.has("") &&
    servers.some((server) => server.suffrage === "voter")
  );
}

function changedServers(
  servers: readonly Server[],
  change: ConfigurationChange,
): readonly Server[] | undefined {
  const known = servers.find((server) => server.id === change.id);
  const put = (server: Server): readonly Server[] =>
    known === undefined ? [...servers, server] : servers.map((s) => (s === known ? server : s));

  switch (change.kind) {
    case "addVoter":
      return put({ id: change.id, address: change.address, suffrage: "voter" });
    case "addNonvoter":
      // As in hashicorp/raft, an existing voter stays a voter and only its address changes.
      return put({
        id: change.id,
        address: change.address,
        suffrage: known?.suffrage === "voter" ? "voter" : "nonvoter",
      });
    case "demoteVoter":
      return known === undefined ? undefined : put({ ...known, suffrage: "nonvoter" });
    case "removeServer":
      return known === undefined ? undefined : servers.filter((s) => s !== known);
    default:
      return unreachable(change);
  }
}
