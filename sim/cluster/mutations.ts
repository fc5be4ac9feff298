/** Injected bugs that prove that the cluster simulation detects failures. */
import { aclWrites } from "../../src/fsm/acl/acl-writes.ts";
import type { StateMachine } from "../../src/ports/consensus.ts";
import type { Member, MemberPool } from "../../src/ports/members.ts";
import { defaultRules } from "../../src/raft/core/rules.ts";
import type { StateStore } from "../../src/state/store/store.ts";
import type { ClusterMutation } from "./run.ts";

/** A mutation and its production impact. */
export interface NamedMutation {
  readonly name: string;
  readonly harm: string;
  readonly mutation: ClusterMutation;
  readonly hasStorageFaults?: boolean;
  /** The failure that counts. Defaults to any. */
  readonly failure?: RegExp;
  /** Skips the first seeds, which do not catch it. */
  readonly skippedSeeds?: number;
}

/** Injects no bug: makes the leader of a small cluster change in most seeds. */
export const frequentElections: ClusterMutation = {
  plan: (plan) => ({ ...plan, serverCount: 3, transferRate: 300 }),
};

const frequentCrashes = { serverCount: 3, agentCount: 0, crashRate: 800, downMs: 300, rollMs: 400 };

export const clusterMutations: readonly NamedMutation[] = [
  {
    name: "a deposed leader goes on beyond its lease",
    harm: "default reads show what was overwritten long ago",
    mutation: { servesReadsLocally: (host) => host.hasLed, ...frequentElections },
  },
  {
    name: "any server answers default reads",
    harm: "a client does not see what it has just written",
    mutation: { servesReadsLocally: () => true },
  },
  {
    name: "disks say that they have synced before they have",
    harm: "acknowledged writes are lost in a crash",
    mutation: { plan: (plan) => ({ ...plan, ...frequentCrashes, disk: { ...plan.disk, lies: true } }) },
    skippedSeeds: 1,
  },
  {
    name: "the leader takes a live server for one that left",
    harm: "it is deregistered and loses its vote",
    mutation: {
      pool: (host, pool) => (host.index === 0 ? pool : reportAsLeft(pool, "server-1")),
      healMsMax: 60_000,
    },
  },
  {
    name: "the leader overlooks members that fail and come back",
    harm: "the catalog sends clients to who is dead",
    mutation: {
      pool: (_host, pool) => freezeMembers(pool),
      plan: (plan) => ({ ...plan, leaveRate: 300 }),
      healMsMax: 60_000,
    },
  },
  {
    name: "a change wakes no blocking read",
    harm: "watchers never hear of it",
    mutation: {
      machine: (_host, machine, store) => {
        dropWakeups(store);
        return machine;
      },
    },
  },
  {
    name: "some changes of policies do not count",
    harm: "tokens keep rights that were taken from them",
    mutation: {
      plan: (plan) => ({ ...plan, hasAcls: true }),
      machine: (_host, machine) => skipPolicyWrites(machine),
    },
  },
  {
    name: "one server applies a command otherwise",
    harm: "states differ from then on",
    mutation: { machine: (host, machine) => (host.index === 1 ? skipCommands(machine) : machine) },
  },
  {
    name: "a wiped server's vote counts in full",
    harm: "it elects a lagging server, and acknowledged writes are lost",
    mutation: {
      raftRules: { ...defaultRules, quorumIsIntact: () => true },
      plan: (plan) => ({ ...plan, serverCount: 3, agentCount: 0, crashRate: 300, downMs: 5_000 }),
    },
    hasStorageFaults: true,
    failure: /election safety|leader completeness|state machine safety/u,
    skippedSeeds: 5,
  },
  {
    name: "stores verify no checksums",
    harm: "a damaged entry is applied, and sent to other servers",
    mutation: {
      plan: (plan) => ({ ...plan, disk: { ...plan.disk, servesDamage: true } }),
      healMsMax: 20_000,
    },
    hasStorageFaults: true,
    failure: /state machine safety/u,
  },
];

export function withMembers(pool: MemberPool, change: (member: Member) => Member): MemberPool {
  return {
    members: () => pool.members().map(change),
    localMember: () => pool.localMember(),
    onMember: (listener) => pool.onMember(listener),
  };
}

/** Reports one member as left. */
function reportAsLeft(pool: MemberPool, name: string): MemberPool {
  return withMembers(pool, (member) => (member.name === name ? { ...member, status: "left" } : member));
}

/** Freezes each member at its first observed state. */
function freezeMembers(pool: MemberPool): MemberPool {
  const first = new Map<string, Member>();
  const seen = (member: Member): Member => {
    const known = first.get(member.name) ?? member;
    first.set(member.name, known);
    return known;
  };
  return { ...withMembers(pool, seen), onMember: () => ({ [Symbol.dispose]: () => undefined }) };
}

/** Drops two of every three watch notifications. */
function dropWakeups(store: StateStore): void {
  const { watches } = store;
  const fire = watches.fire.bind(watches);
  let count = 0;
  watches.fire = (...changed) => {
    count += 1;
    if (count % 3 === 0) fire(...changed);
  };
}

/** Skips half of the policy writes. */
function skipPolicyWrites(machine: StateMachine): StateMachine {
  return {
    ...machine,
    apply: (index, command, decoded) =>
      command[0] === aclWrites.setPolicies.type && index % 2 === 0
        ? index
        : machine.apply(index, command, decoded),
  };
}

/** Skips one command in fifty. */
function skipCommands(machine: StateMachine): StateMachine {
  return {
    apply: (index, command, decoded) =>
      index % 50 === 0 ? undefined : machine.apply(index, command, decoded),
    decode: (command) => machine.decode(command),
    snapshot: () => machine.snapshot(),
    load: () => machine.load(),
  };
}
