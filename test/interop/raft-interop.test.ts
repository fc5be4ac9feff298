/**
 * A mixed cluster of two Proconsul voters and one hashicorp/raft voter: elections, replication, leadership transfer and
 * snapshots. Needs Go and its modules.
 */
import { afterAll, describe, expect, test } from "bun:test";
import { rmSync } from "node:fs";
import { dirname } from "node:path";
import { buildGoPeer, GoPeer, libraries, OwnPeer } from "../../interop/raft/peers.ts";
import { seededRng } from "../../src/lib/rng.ts";
import { text } from "../../src/raft/node/testing/kit.ts";
import { have } from "../../tools/harness/needs.ts";

const giveUpMs = 20_000;

async function when<T>(what: string, inspect: () => T | undefined | Promise<T | undefined>): Promise<T> {
  const endMs = performance.now() + giveUpMs;
  while (performance.now() < endMs) {
    const found = await inspect();
    if (found !== undefined && found !== false) return found;
    await new Promise((resolve) => setTimeout(resolve, 10));
  }
  throw new Error(`never: ${what}`);
}

/** Three voters, two of them ours. */
class Mixed implements AsyncDisposable {
  readonly own: OwnPeer[] = [];
  readonly go: GoPeer[] = [];
  readonly #program: string;
  /** Commands whose proposal failed. Each may or may not have been committed. */
  readonly #unacknowledged = new Set<string>();
  #commandCount = 0;

  constructor(program: string) {
    this.#program = program;
  }

  static async open(program: string): Promise<Mixed> {
    const cluster = new Mixed(program);
    for (const id of ["own-1", "own-2"]) cluster.own.push(await OwnPeer.open(id));
    const go = await GoPeer.open(program, "go-1");
    cluster.go.push(go);
    const servers = [...cluster.own, go].map(({ id, address }) => ({ id, address, voter: true }));
    for (const [at, one] of cluster.own.entries()) await (await one.start(at + 7)).bootstrap(servers);
    await go.run(`bootstrap ${servers.map(({ id, address }) => `${id}=${address}`).join(",")}`);
    return cluster;
  }

  async addGo(id: string): Promise<GoPeer> {
    const peer = await GoPeer.open(this.#program, id);
    this.go.push(peer);
    return peer;
  }

  async addOwn(id: string): Promise<OwnPeer> {
    const peer = await OwnPeer.open(id);
    this.own.push(peer);
    await peer.start(99);
    return peer;
  }

  /** Waits until all voters agree on a leader and returns its id. */
  leaderId(): Promise<string> {
    return when("somebody leads", async () => {
      const seen = [
        ...this.own.map(({ node }) => node.status().leaderId),
        ...(await Promise.all(this.go.map(async (peer) => (await peer.state()).leaderId))),
      ];
      const present = [...this.own, ...this.go].map(({ id }) => id);
      return present.find((id) => seen.every((one) => one === id));
    });
  }

  /** Proposes new commands until one is acknowledged, and returns it. A leader loses its lease when the host stalls. */
  write(): Promise<string> {
    return when("a write is acknowledged", async () => {
      const command = `w${(this.#commandCount += 1)}`;
      try {
        await this.#propose(command);
        return command;
      } catch (error) {
        if (!/leader/u.test(String(error))) throw error;
        this.#unacknowledged.add(command);
        return undefined;
      }
    });
  }

  async #propose(command: string): Promise<void> {
    const leader = await this.leaderId();
    const local = this.own.find(({ id }) => id === leader);
    if (local !== undefined) await local.node.propose(text(command));
    else await this.go.find(({ id }) => id === leader)!.run(`apply ${command}`);
  }

  /**
   * Retries: after a disconnect the library's first vote requests fail on stale pooled connections, so another server
   * may win.
   */
  transferTo(id: string): Promise<true> {
    return when(`${id} leads`, async () => {
      const leader = await this.leaderId();
      if (leader === id) return true;
      const local = this.own.find((peer) => peer.id === leader);
      const target = [...this.own, ...this.go].find((peer) => peer.id === id)!;
      const transfer =
        local === undefined
          ? this.go.find((peer) => peer.id === leader)!.run(`transfer ${id} ${target.address}`)
          : local.node.transferLeadership(id);
      await transfer.catch(() => undefined);
      return undefined;
    });
  }

  /** Checks that all servers applied the same commands, among them exactly the acknowledged ones, in order. */
  async agrees(expected: readonly string[]): Promise<void> {
    const [first = [], ...others] = await when("all have applied everything", async () => {
      const lists = [
        ...this.own.map(({ machine }) => [...machine.items]),
        ...(await Promise.all(this.go.map((peer) => peer.items()))),
      ];
      return lists.every((items) => items.at(-1) === expected.at(-1)) ? lists : undefined;
    });
    // A deposed library leader may still send from its log, which by then has its successor's entries.
    const lateAppend = /of term \d+, after term (\d+), from a leader of term \1"/u;
    const isLate = (text: string): boolean => text.includes('"peer":"go-') && lateAppend.test(text);
    for (const { failures } of this.own)
      expect(failures.filter((one) => !isLate(JSON.stringify(one)))).toEqual([]);
    for (const items of others) expect(items).toEqual(first);
    expect(first.filter((item) => !this.#unacknowledged.has(item))).toEqual(expected as string[]);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const one of [...this.own, ...this.go]) await one[Symbol.asyncDispose]();
  }
}

for (const { version, modules } of libraries) {
  const built = buildGoPeer(modules);
  have(`hashicorp/raft ${version}`, "missing" in built ? built.missing : undefined);
  const program = "program" in built ? built.program : "";

  describe.skipIf(program === "")(`with hashicorp/raft ${version}`, () => {
    let cluster: Mixed | undefined;
    const words: string[] = [];
    const write = async (count: number): Promise<void> => {
      for (let at = 0; at < count; at += 1) words.push(await cluster!.write());
    };
    afterAll(async () => {
      await cluster?.[Symbol.asyncDispose]();
      rmSync(dirname(program), { recursive: true, force: true });
    });

    test("the voters elect a leader and replicate", async () => {
      cluster = await Mixed.open(program);
      await write(20);
      await cluster.agrees(words);
    }, 180_000);

    test("leadership transfers to the library and back", async () => {
      for (const id of ["go-1", "own-2", "go-1", "own-1"]) {
        await cluster!.transferTo(id);
        await write(5);
      }
      await cluster!.agrees(words);
    }, 180_000);

    test("batches of entries replicate in both directions", async () => {
      for (const id of ["own-1", "go-1"]) {
        await cluster!.transferTo(id);
        const local = cluster!.own.find((peer) => peer.id === id);
        const batch = Array.from({ length: 500 }, (_one, at) => `${id}-${at}-${"x".repeat(200)}`);
        if (local !== undefined) await Promise.all(batch.map((word) => local.node.propose(text(word))));
        else for (const word of batch.slice(0, 100)) await cluster!.go[0]!.run(`apply ${word}`);
        words.push(...(local === undefined ? batch.slice(0, 100) : batch));
      }
      await cluster!.agrees(words);
    }, 180_000);

    test("a new library server installs our snapshot", async () => {
      await cluster!.transferTo("own-1");
      await cluster!.own[0]!.node.snapshot();
      const peer = await cluster!.addGo("go-2");
      await cluster!.own[0]!.node.addServer({ id: "go-2", address: peer.address, voter: true });
      await write(3);
      await cluster!.agrees(words);
      expect(Number((await peer.state()).snapshotIndex)).toBeGreaterThan(100);
    }, 180_000);

    test("a new Proconsul server installs the library's snapshot", async () => {
      await cluster!.transferTo("go-1");
      await cluster!.go[0]!.run("snapshot");
      const peer = await cluster!.addOwn("own-3");
      await cluster!.go[0]!.run(`add own-3 ${peer.address}`);
      await write(3);
      await cluster!.agrees(words);
      expect(peer.node.status().lastSnapshotIndex).toBeGreaterThan(100);
    }, 180_000);

    test("a restored user snapshot reaches every server, under either leader", async () => {
      await cluster!.transferTo("own-1");
      await cluster!.own[0]!.node.restore([text('["a","b"]')], 2_000);
      words.splice(0, words.length, "a", "b");
      await write(3);
      await cluster!.agrees(words);
      await cluster!.transferTo("go-1");
      await cluster!.go[0]!.run('restore ["c"]');
      words.splice(0, words.length, "c");
      await write(3);
      await cluster!.agrees(words);
      expect(cluster!.own[1]!.node.status().lastSnapshotIndex).toBeGreaterThan(2_000);
    }, 180_000);

    test("connections that break in the middle lose nothing", async () => {
      const rng = seededRng(5);
      for (const id of ["own-1", "go-1"]) {
        await cluster!.transferTo(id);
        for (let round = 0; round < 10; round += 1) {
          cluster!.own[rng.below(cluster!.own.length)]!.end.cut();
          await write(2);
        }
      }
      await cluster!.agrees(words);
    }, 180_000);

    test("the remaining servers elect a new leader when either kind of leader dies", async () => {
      // Stops the library's leader, then ours. A mixed quorum remains each time.
      await cluster!.transferTo("go-1");
      const [gone] = cluster!.go.splice(0, 1);
      await gone![Symbol.asyncDispose]();
      await write(3);
      const leader = await cluster!.leaderId();
      const at = cluster!.own.findIndex(({ id }) => id === leader);
      if (at >= 0) await cluster!.own.splice(at, 1)[0]![Symbol.asyncDispose]();
      await write(3);
      await cluster!.agrees(words);
    }, 180_000);
  });
}
