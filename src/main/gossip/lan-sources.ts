/**
 * Joins the LAN pool from one source of addresses at a time, because two sources may lead to two clusters.
 *
 * The sources are `retry_join` and the remembered peers. A member prefers its peers, and an agent that has left prefers
 * `retry_join`. Both are only previewed until one is chosen, so a late response merges nothing.
 */
import type { Config } from "../../config/config.ts";
import { gossipAddressOf, peerEntryOf } from "../../gossip/node/former-pool.ts";
import type { GossipNode } from "../../gossip/node/gossip-node.ts";
import { waitForWake } from "../../lib/async/pause.ts";
import type { Clock } from "../../lib/clock.ts";
import type { Member } from "../../ports/members.ts";
import { parseServer } from "../../wire/gossip/agent-tags.ts";
import type { KnownServers } from "./known-servers.ts";
import { SourceSearch, type SearchDeps } from "./source-search.ts";

interface LanSourcesDeps {
  readonly config: Config;
  readonly lan: GossipNode;
  readonly known: KnownServers;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  isSoleServer(): boolean;
  /** Expands the cloud queries of `retry_join`. Never rejects. */
  findConfigured(): Promise<readonly string[]>;
  /** Joins all addresses. Rejects if none succeeds, also with `problems` from before. */
  join(addresses: readonly string[], problems?: readonly string[]): Promise<number>;
}

const headStartMs = 3_000;

export class LanSources implements Disposable {
  readonly #deps: LanSourcesDeps;
  readonly #following: Disposable;
  #hasSeenServer = false;
  /** Outlives a failed attempt, so that dead peers do not delay the next one, and slow peers still count. */
  #remembered: SourceSearch | undefined;
  #wake: (() => void) | undefined;

  constructor(deps: LanSourcesDeps) {
    this.#deps = deps;
    this.#following = deps.lan.onMember(({ member }) => {
      if (parseServer(member) !== undefined) this.#serversChanged();
    });
    this.#serversChanged();
  }

  [Symbol.dispose](): void {
    this.#following[Symbol.dispose]();
  }

  /** Makes one attempt. Returns the number of nodes joined, and rejects if there were none. */
  async join(): Promise<number> {
    const { lan, known, signal, join, findConfigured } = this.#deps;
    const entries = [...known.addresses(), ...lan.formerPeers];
    if (entries.length === 0) return join(await findConfigured());
    const isMember = this.#hasSeenServer || lan.hasStayed;
    const ending = new AbortController();
    let configured: SourceSearch | undefined;
    const searchConfigured = (): SourceSearch =>
      (configured ??= this.#search(findConfigured(), { isRemembered: false, signal: ending.signal }));
    const searchRemembered = (): SourceSearch =>
      (this.#remembered ??= this.#search(Promise.resolve(entries), { isRemembered: true, signal }));
    if (
      this.#remembered?.isOver === true &&
      (this.#remembered.found ?? this.#remembered.unfamiliar[0]) === undefined
    ) {
      this.#remembered = undefined;
    }
    const [first, second] = isMember
      ? [searchRemembered, searchConfigured]
      : [searchConfigured, searchRemembered];
    // A pool that has reached this agent meanwhile outranks both sources.
    const preferred = (): string | undefined => this.#liveServers().map(gossipAddressOf)[0] ?? first().found;
    const choice = (): string | undefined => preferred() ?? first().unfamiliar[0] ?? second().found;
    const lastChoice = (): string | undefined => choice() ?? second().unfamiliar[0];

    await this.#until(() => preferred() !== undefined || first().isOver, headStartMs);
    await this.#until(() => choice() !== undefined || second().isOver, headStartMs);
    await this.#until(() => lastChoice() !== undefined || searchConfigured().isOver);
    ending.abort();
    if (signal.aborted) return 0;
    const chosen = lastChoice();
    if (chosen === undefined) {
      lan.acceptFormerPool();
      const { serverless, problems } = searchConfigured();
      // Former peers will report a returning server, but only `retry_join` completes the attempt.
      const peers = isMember || serverless.length === 0 ? searchRemembered().serverless.slice(0, 1) : [];
      if (peers.length > 0) await join(peers).catch(() => 0);
      return join(serverless, problems);
    }
    this.#remembered?.stop();
    this.#remembered = undefined;
    return join([...new Set([chosen, ...(chosen === configured?.found ? configured.entries : [])])]);
  }

  #search(
    entries: Promise<readonly string[]>,
    { isRemembered, signal }: { readonly isRemembered: boolean; readonly signal: AbortSignal },
  ): SourceSearch {
    const { lan, clock, isSoleServer } = this.#deps;
    const judge: SearchDeps["judge"] = (entry, alive) => {
      const isPeer = isRemembered && entry.includes("/");
      // Another cluster's agent may have taken over the peer's address.
      if (isPeer && !alive.some(({ name }) => entry.startsWith(`${name}/`))) return "foreign";
      const servers = alive.filter((one) => this.#isOtherServer(one));
      if (servers.length === 0) return isPeer && isSoleServer() ? "server" : "serverless";
      return !isRemembered || servers.some((one) => this.#isFamiliar(one)) ? "server" : "unfamiliar";
    };
    return new SourceSearch({ lan, clock, signal, judge, changed: () => this.#wake?.() }, entries);
  }

  async #until(isMet: () => boolean, timeoutMs?: number): Promise<void> {
    const { clock, signal } = this.#deps;
    if (signal.aborted || isMet()) return;
    await waitForWake((wake) => {
      const waiting = new DisposableStack();
      this.#wake = () => void (isMet() && wake());
      waiting.defer(() => void (this.#wake = undefined));
      if (timeoutMs !== undefined) waiting.use(clock.after(timeoutMs, wake));
      return waiting;
    }, signal);
  }

  #serversChanged(): void {
    const { config, lan, known } = this.#deps;
    const servers = this.#liveServers();
    if (servers.length === 0) return this.#hasSeenServer ? lan.acceptFormerPool() : undefined;
    if (!this.#hasSeenServer) {
      const hasMoved = !servers.some((one) => lan.formerPeers.includes(peerEntryOf(one)));
      lan.forgetFormerPeers({ ignores: hasMoved && lan.hasStayed && !config.server && !known.isChanged });
    }
    this.#hasSeenServer = true;
    return this.#wake?.();
  }

  #liveServers(): readonly Member[] {
    return this.#deps.lan.servers().filter((one) => one.status === "alive" && this.#isOtherServer(one));
  }

  /** The known servers have no names, so the snapshot decides wherever it has the address. */
  #isFamiliar(server: Member): boolean {
    const { lan, known } = this.#deps;
    const address = gossipAddressOf(server);
    const peers = lan.formerPeers.filter((peer) => peer.endsWith(`/${address}`));
    return peers.length > 0 ? peers.includes(peerEntryOf(server)) : known.addresses().includes(address);
  }

  #isOtherServer(member: Member): boolean {
    const { nodeName, datacenter } = this.#deps.config;
    return member.name !== nodeName && parseServer(member)?.datacenter === datacenter;
  }
}
