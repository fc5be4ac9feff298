/** The gate for older servers: the feature level that all servers of a datacenter have, as gossip reports it. */
import * as codes from "../../domain/errors/codes.ts";
import type { Member, MemberPool } from "../../ports/members.ts";
import { RpcError } from "../rpc/method.ts";
import { featureLevelOf, isServer, type Feature } from "./agent-tags.ts";

export type ServerPool = Pick<MemberPool, "members" | "servers">;

/** A live view of a pool. It reads only the servers, so each request may ask. */
export class ClusterLevel {
  readonly datacenter: string;
  readonly #pool: ServerPool;
  readonly #counts: ((server: Member) => boolean) | undefined;

  /** Counts each server that has not left, or only those of them that pass `counts`. */
  constructor(pool: ServerPool, datacenter: string, counts?: (server: Member) => boolean) {
    this.datacenter = datacenter;
    this.#pool = pool;
    this.#counts = counts;
  }

  /** Lists the servers that run Consul, or a release below the level. */
  serversBelow(level: number): readonly Member[] {
    const servers = this.#pool.servers?.() ?? this.#pool.members().filter(isServer);
    return servers.filter(
      (server) =>
        featureLevelOf(server) < level &&
        server.status !== "left" &&
        server.tags["dc"] === this.datacenter &&
        this.#counts?.(server) !== false,
    );
  }

  /** Returns the name of the first of `serversBelow`. */
  findBelow(level: number): string | undefined {
    return this.serversBelow(level)[0]?.name;
  }

  supports(level: number): boolean {
    return this.findBelow(level) === undefined;
  }

  /** Throws `RpcError` while a server lacks the feature. The message names the server, or `shownAs` in its place. */
  require({ subject, level }: Feature, shownAs?: string): void {
    const server = this.findBelow(level);
    if (server === undefined) return;
    throw new RpcError(
      `${subject} ${codes.olderServer.text}: ${shownAs ?? server} does not. Replace that server, or force-leave it if it is gone`,
    );
  }
}

/** Returns the level of a server's own datacenter. */
export function clusterLevel(
  { pool, settings }: { readonly pool: ServerPool; readonly settings: { readonly datacenter: string } },
  counts?: (server: Member) => boolean,
): ClusterLevel {
  return new ClusterLevel(pool, settings.datacenter, counts);
}
