import { afterAll, describe, expect, test } from "bun:test";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { seededRng } from "../../../src/lib/rng.ts";
import { testSeed } from "../../../test/support/seed.ts";
import { Cluster } from "../../harness/cluster.ts";
import { haveGoProgram } from "../../harness/needs.ts";
import { loopbackNetwork } from "../../harness/test-network.ts";
import { keepVersions } from "./commits.ts";
import type { Commit, History, Operation, Row, Step } from "./history.ts";
import { judgeFile, judgeSources, type Verdict } from "./judge.ts";
import { recordHistory } from "./record.ts";

const folder = mkdtempSync(join(tmpdir(), "porcupine-"));
const program = join(folder, "porcupine");
const path = join(folder, "history.json");
const isBuilt = haveGoProgram("Porcupine", { cwd: judgeSources, program, argv: ["."] });
const illegal = [`VIOLATION of linearizability: see ${path}.html`];

afterAll(() => rmSync(folder, { recursive: true, force: true }));

function judge(history: Partial<History>, timeoutMs?: number): Promise<Verdict> {
  writeFileSync(path, JSON.stringify({ commits: [], subscriptions: [], ...history }));
  return judgeFile(program, path, timeoutMs);
}

type Call = Pick<Operation, "steps"> & Partial<Operation>;

/** Each call follows the previous one, unless it has times of its own. */
function inSequence(calls: readonly Call[]): readonly Operation[] {
  const defaults = { agent: 1, isTxn: false, outcome: "ok", rows: [] } as const;
  return calls.map((call, at) => ({
    ...defaults,
    client: at,
    startUs: 10 * at,
    endUs: 10 * at + 5,
    ...call,
  }));
}

const a = { key: "a/1", value: "v1", index: 10 };
const b = { ...a, key: "b/1" };
const set = ({ key, value }: Row): Step => ({ verb: "set", key, value });
const write: Call = {
  isTxn: true,
  steps: [set(a), set(b)],
  rows: [a, b].map((row) => ({ ...row, value: "" })),
};
const slowWrite: Call = { ...write, endUs: 100 };
const unknownWrite: Call = { ...write, outcome: "unknown", rows: [] };
const deleteAll: Call = { steps: [{ verb: "delete-tree", key: "" }] };
const read = (...rows: Row[]): Call => ({ steps: [{ verb: "get-tree", key: "" }], rows });
const get = (key: string, ...rows: Row[]): Call => ({ steps: [{ verb: "get-or-empty", key }], rows });
const cas = (index: number): Call => ({ steps: [{ verb: "cas", key: a.key, value: "v2", index }] });
const written: Commit = { index: 10, changes: { "a/1": "v1", "b/1": "v1" } };
const deleted: Commit = { index: 20, changes: { "a/1": "", "b/1": "" } };
const swapped: Commit = { index: 20, changes: { "a/1": "v2" } };

type Case = [string, readonly Call[], readonly Commit[]];

describe.skipIf(!isBuilt)("Porcupine", () => {
  test.each<Case>([
    ["reads on both sides of a concurrent write", [slowWrite, read(), read(a, b)], [written]],
    ["an unknown write that never applies", [unknownWrite, read()], []],
    ["an unknown write that applies late", [unknownWrite, read(), read(a, b)], [written]],
    ["an unknown tree deletion", [write, { ...deleteAll, outcome: "unknown" }, read()], [written, deleted]],
    [
      "one winner of a check-and-set",
      [write, cas(10), { ...cas(10), outcome: "refused" }],
      [written, swapped],
    ],
  ])("accepts %s", async (_, calls, commits) => {
    expect((await judge({ operations: inSequence(calls), commits })).failures).toEqual([]);
  });

  test.each<Case>([
    ["a stale read", [write, read()], [written]],
    ["a read from the future", [read(a, b), unknownWrite], [written]],
    ["half a transaction", [slowWrite, read(a)], [written]],
    ["reads that are linearizable only key by key", [slowWrite, get(a.key, a), get(b.key)], [written]],
    ["half a tree deletion", [write, deleteAll, read(b)], [written, { index: 20, changes: { "a/1": "" } }]],
    ["a lost write", [write, read()], []],
    ["a write that applies twice", [unknownWrite], [written, { ...written, index: 20 }]],
    ["a commit without a write", [write], [written, deleted]],
    ["a check-and-set with an old index", [write, cas(9)], [written, swapped]],
    ["a refusal without a reason", [write, { ...cas(10), outcome: "refused" }], [written]],
  ])("rejects %s", async (_, calls, commits) => {
    rmSync(`${path}.html`, { force: true });
    expect((await judge({ operations: inSequence(calls), commits })).failures).toEqual(illegal);
    expect(existsSync(`${path}.html`)).toBe(true);
  });

  test("a timeout is no pass", async () => {
    // The search must try each subset of the concurrent reads.
    const reads = Array.from({ length: 60 }, () => ({ ...read(), startUs: 0, endUs: 1 }));
    const { failures } = await judge({ operations: inSequence([...reads, read(a)]) }, 20);
    expect(failures).toEqual([`UNDECIDED after 20 ms: ${path}`]);
  });

  test("an empty history is no pass", async () => {
    expect(await judge({ operations: [] }).catch(String)).toContain("no operations");
  });

  test("a real agent's history passes, but not with a stale read or a dropped event", async () => {
    await using cluster = new Cluster(loopbackNetwork(1));
    const { address } = cluster.start({ name: "s1", host: 1, args: ["-dev", "-log-level=warn"] });
    await keepVersions(address);
    const history = await recordHistory(
      {
        addresses: [address, address, address],
        prefix: "h/",
        readMode: "consistent",
        rng: seededRng(testSeed),
      },
      () => Promise.resolve(),
    );
    const { failures, counts } = await judge(history);
    expect(failures).toEqual([]);
    expect(counts["resumptions"]).toBeGreaterThan(0);

    // Returns the state at the first fence, after the second was acknowledged.
    const fence = history.operations.find(({ rows }) => rows[0]?.index === history.fenceIndex);
    const nowUs = Math.ceil(performance.now() * 1_000);
    const stale = inSequence([{ ...read(...(fence?.rows.slice(1) ?? [])), startUs: nowUs, endUs: nowUs }]);
    expect((await judge({ ...history, operations: [...history.operations, ...stale] })).failures).toEqual(
      illegal,
    );

    const events = history.subscriptions[0]?.events ?? [];
    const dropped = events.findIndex(({ kind }) => kind === "change");
    const subscriptions = [{ prefix: "", events: events.toSpliced(dropped, 1) }];
    expect((await judge({ ...history, subscriptions })).failures.join()).toStartWith(
      "VIOLATION of subscription 0",
    );
  }, 180_000);
});
