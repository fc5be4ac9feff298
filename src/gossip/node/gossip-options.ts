/** Options and injected dependencies of a gossip node. */
import type { Clock } from "../../lib/clock.ts";
import type { IpNetwork } from "../../lib/ip.ts";
import type { Log } from "../../lib/log.ts";
import type { Metrics } from "../../lib/metrics.ts";
import type { Net, NetAddress } from "../../lib/net.ts";
import type { Rng } from "../../lib/rng.ts";
import type { Aead } from "../../wire/gossip/encryption.ts";
import type { Keyring } from "../../wire/gossip/keyring.ts";
import type { MemberCheck } from "../core/serf/member-checks.ts";
import type { SerfOptions } from "../core/serf/options.ts";
import type { SwimOptions } from "../core/swim/options.ts";
import type { KeyringFile, SnapshotFile } from "./gossip-files.ts";

export interface GossipNodeOptions {
  /** Unique in the pool; servers in the WAN pool are `node.datacenter`. */
  readonly name: string;
  /** Bind address for UDP and TCP; port 0 picks a free port. */
  readonly bind: NetAddress;
  /** Defaults to the bind address. */
  readonly advertiseHost?: string | undefined;
  /** Defaults to the bound port. */
  readonly advertisePort?: number | undefined;
  readonly tags: Readonly<Record<string, string>>;
  /** `packetOverheadBytes` is overridden, based on the keyring and label. */
  readonly swim: SwimOptions;
  readonly serf: SerfOptions;
  /** Admission check; absent admits every node. */
  readonly check?: MemberCheck | undefined;
  /** Resolves name conflicts by vote. Enabled on Consul clients, disabled on servers. */
  readonly resolveNameConflicts: boolean;
  /** If absent, encryption is disabled and keys cannot be installed. */
  readonly keyring?: Keyring | undefined;
  /** Rejects plaintext messages if there is a keyring. */
  readonly verifyIncoming: boolean;
  /** Encrypts outgoing messages if there is a keyring. */
  readonly verifyOutgoing: boolean;
  /** Isolates pools with different labels from each other; "" for none. */
  readonly label: string;
  readonly compression: boolean;
  /** CIDR allowlist for members; absent allows all. */
  readonly allowedNetworks?: readonly IpNetwork[] | undefined;
  /** Rejoins after a restart even if this node had left. */
  readonly rejoinAfterLeave: boolean;
  /** Leaves it to the caller to join the members of the snapshot. */
  readonly defersRejoin?: boolean;
}

export interface GossipNodeDeps {
  readonly net: Net;
  readonly clock: Clock;
  readonly rng: Rng;
  /** Source of nonces. Must be cryptographically secure in production. */
  readonly nonces: Pick<Rng, "bytes">;
  readonly aead: Aead;
  /** For SWIM and the network. */
  readonly memberlistLog: Log;
  /** For members, events and queries. */
  readonly serfLog: Log;
  readonly metrics: Metrics;
  /** If absent, members and clocks are not persisted. */
  readonly snapshotFile?: SnapshotFile | undefined;
  /** If absent, keyring changes are not persisted. */
  readonly keyringFile?: KeyringFile | undefined;
}
