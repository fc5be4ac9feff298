/** Crosses every route and leader routine that writes keys with every rule of `server/kv/key-write.ts`. */
import { describe, expect, test } from "bun:test";
import { kvsCommand } from "../../fsm/kv/commands.ts";
import { propose } from "../../fsm/propose.ts";
import { keyCommands } from "../../fsm/state-machine.ts";
import { areas, entriesOf } from "../../wire/api/table.ts";
import { KVSRequest } from "../../wire/kv/structs.ts";
import { KeyWriteWorld, secretMark } from "../testing/key-write-world.ts";

interface Row {
  /** A request, or a leader routine's trigger. */
  readonly write: readonly [string, unknown?] | ((world: KeyWriteWorld) => Promise<unknown>);
  readonly before?: readonly (readonly [string, unknown?])[];
  /** The request does not name the keys that it changes, so a mirror does not refuse it. */
  readonly isIndirect?: true;
  readonly honoursKey?: true;
  /** Adds a row that counts as a key. */
  readonly grows?: true;
  /** Consul's servers cannot apply it. */
  readonly isExtension?: true;
  /** Gives `m/new` a TTL of one hour. */
  readonly hasTtl?: true;
}

const set = { KV: { Verb: "set", Key: "m/new" } };
const claimed = [["PUT kv/m/q/?sequence"], ["PUT queue/claim/m/q/?session=a"]] as const;
const dead = [
  ["PUT queue/settings/m/q/?max-attempts=1"],
  ...claimed,
  ["PUT queue/release/{item}?session=a"],
] as const;
const lease = { Service: { Name: "web" }, TTL: "10s" };
const grows = true;
const honoursKey = true;
const isExtension = true;
const isIndirect = true;

const rows: Readonly<Record<string, Row>> = {
  put: { write: ["PUT kv/m/new", "v"], honoursKey, grows },
  "put with a TTL": { write: ["PUT kv/m/new?ttl=1h", "v"], honoursKey, grows, isExtension, hasTtl: true },
  cas: { write: ["PUT kv/m/new?cas=0", "v"], honoursKey, grows },
  add: { write: ["PUT kv/m/new?add=1&ttl=1h"], honoursKey, grows, isExtension, hasTtl: true },
  sequence: { write: ["PUT kv/m/q/?sequence"], honoursKey, grows, isExtension },
  renew: { before: [["PUT kv/m/new?ttl=1m"]], write: ["PUT kv/m/new?renew=1h"], isExtension, hasTtl: true },
  acquire: { write: ["PUT kv/m/new?acquire=a"], grows },
  "queued acquire": { write: ["PUT kv/m/new?acquire=a&queue=0s"], grows, isExtension },
  release: { before: [["PUT kv/m/old?acquire=a"]], write: ["PUT kv/m/old?release=a"] },
  delete: { write: ["DELETE kv/m/old"], honoursKey },
  "delete with cas": { write: ["DELETE kv/m/old?cas={index}"], honoursKey },
  "delete a tree": { write: ["DELETE kv/m?recurse"], honoursKey },
  revert: { before: [["PUT kv/m/old", "2"]], write: ["PUT kv-history/revert?key=m/old&version={index}"] },
  transaction: { write: ["PUT txn", [set]], honoursKey, grows },
  "transaction with a TTL": {
    write: ["PUT txn", [{ KV: { ...set.KV, TTL: "1h" } }]],
    honoursKey,
    grows,
    isExtension,
    hasTtl: true,
  },
  "transaction across namespaces": {
    write: ["PUT txn", [set, { KV: { ...set.KV, Namespace: "other" } }]],
    honoursKey,
    grows,
    isExtension,
  },
  batch: { write: ["PUT kv-batch", set.KV], grows },
  barrier: { write: ["PUT barrier/m/new?session=a&count=1&round=1"], grows, isExtension },
  claim: { before: claimed.slice(0, 1), write: claimed[1], isExtension },
  acknowledge: { before: claimed, write: ["PUT queue/ack/{item}?session=a"], honoursKey, isExtension },
  "acknowledge and claim": {
    before: claimed,
    write: ["PUT queue/ack/{item}?session=a&next"],
    honoursKey,
    isExtension,
  },
  "release an item": { before: claimed, write: ["PUT queue/release/{item}?session=a"], isExtension },
  "configure a queue": { write: ["PUT queue/settings/m/q/?max-attempts=3"], isIndirect, grows, isExtension },
  "reset a queue": {
    before: dead.slice(0, 1),
    write: ["DELETE queue/settings/m/q/"],
    isIndirect,
    isExtension,
  },
  "retry a dead letter": { before: dead, write: ["PUT queue/retry/{item}"], isExtension },
  "discard a dead letter": { before: dead, write: ["DELETE queue/dead/{item}"], isExtension },
  "destroy a session": { before: [["PUT kv/m/old?acquire=a"]], write: ["PUT session/destroy/a"], isIndirect },
  "register a lease": { write: ["PUT lease/register", lease], isIndirect },
  "expiry of a key": { before: [["PUT kv/m/new?ttl=1s"]], write: ({ clock }) => clock.pass(20_000) },
  "end of an item's delay": {
    before: [["PUT kv/m/q/?sequence&delay=1s"]],
    write: ({ clock }) => clock.pass(2000),
  },
  "end of a lock delay": {
    before: [["PUT kv/m/old?acquire=delaying&queue=0s"], ["PUT session/destroy/delaying"]],
    write: ({ clock }) => clock.pass(20_000),
  },
  "step of a mirror": { write: (world) => world.copyFromSource("copy/") },
  "deletion of a large tree in steps": { write: (world) => world.deleteLargeTree() },
};

/** Routes of these areas that write no key. */
const keyless = [
  "PUT /v1/kv-history/purge",
  "PUT /v1/kv-history/limits",
  "PUT /v1/kv-history/rule",
  "PUT /v1/session/create",
  "PUT /v1/session/renew/{id}",
];

async function prepared({ before = [] }: Row, namespace: string): Promise<KeyWriteWorld> {
  const world = await KeyWriteWorld.open(namespace);
  for (const [line, body] of before) expect(await world.request(line, body)).toStartWith("200");
  world.logged.length = 0;
  return world;
}

async function run(world: KeyWriteWorld, { write }: Row): Promise<void> {
  if (typeof write === "function") await write(world);
  else expect(await world.request(...write)).toStartWith("200");
}

describe.each(Object.entries(rows))("%s", (_name, row) => {
  test.each(["default", "team"])(
    "in the namespace %s, keeps other histories and logs no token",
    async (namespace) => {
      const world = await prepared(row, namespace);
      const history = await world.request("GET kv/unrelated?versions");
      expect(JSON.parse(history.slice("200 ".length))).toHaveLength(2);
      await run(world, row);
      expect(world.loggedKeyCommands()).not.toBeEmpty();
      expect(await world.request("GET kv/unrelated?versions")).toBe(history);
      expect(Buffer.concat(world.logged).includes(secretMark)).toBe(false);
      if (row.hasTtl) expect(world.remainingMinutes("m/new")).toBe(60);
    },
  );

  const { write } = row;
  if (typeof write === "function") return;
  const [line, body] = write;

  test(`a mirror ${row.isIndirect ? "allows" : "refuses"} it`, async () => {
    const world = await prepared(row, "team");
    await world.mirror("m/");
    const response = await world.request(line, body);
    if (row.isIndirect) return expect(response).toStartWith("200");
    expect(response).toMatch(/^409 .*is copied from/u);
    expect(world.logged).toBeEmpty();
  });

  test(`a full namespace ${row.grows ? "refuses" : "allows"} it`, async () => {
    const world = await prepared(row, "team");
    await world.fillQuota();
    expect(await world.request(line, body)).toMatch(row.grows ? /^4\d\d .*quota/iu : /^200/u);
  });

  test(`${row.honoursKey ? "honours" : "ignores"} an idempotency key`, async () => {
    const world = await prepared(row, "team");
    const keyed = `${line}${line.includes("?") ? "&" : "?"}idempotency-key=${secretMark}`;
    const first = await world.request(keyed, body);
    expect(first).toStartWith("200");
    expect(Buffer.concat(world.logged).includes(secretMark)).toBe(false);
    expect(world.receiptCount()).toBe(row.honoursKey ? 1 : 0);
    if (!row.honoursKey) return;
    for (const key of ["m/new", "m/old"]) await world.request(`PUT kv/${key}`, "7");
    world.logged.length = 0;
    expect(await world.request(keyed, body)).toBe(first);
    expect(world.logged).toBeEmpty();
  });

  if (row.isExtension) {
    test("is refused while a server runs Consul", async () => {
      const world = await prepared(row, "default");
      world.addConsulServer();
      expect(await world.request(line, body)).toMatch(/^[45]\d\d .*Proconsul/u);
      expect(world.logged).toBeEmpty();
    });
  }
});

test.each([
  ["revert", "m/old", { Operation: "revert", AccessorID: expect.stringMatching(/./u) as string }],
  ["expiry of a key", "m/new", { Operation: "expire" }],
  ["step of a mirror", "copy/key", { AccessorID: "mirror:copy" }],
])("the history names the cause and the author: %s", async (name, key, version) => {
  const row = rows[name] as Row;
  const world = await prepared(row, "team");
  await run(world, row);
  const history = await world.request(`GET kv/${key}?versions`);
  expect((JSON.parse(history.slice("200 ".length)) as unknown[])[0]).toMatchObject(version);
});

test("a write discards the history while a Raft peer runs Consul", async () => {
  const world = await KeyWriteWorld.open("default");
  world.addConsulServer(world.context.consensus.status().servers[0]?.id);
  await world.request("PUT kv/m/new");
  const history = await world.request("GET kv/unrelated?versions");
  expect(JSON.parse(history.slice("200 ".length))).toHaveLength(1);
});

test("every key command has a row", async () => {
  const seen = new Set<number>();
  for (const row of Object.values(rows)) {
    const world = await prepared(row, "default");
    await run(world, row);
    for (const type of world.loggedKeyCommands()) seen.add(type);
  }
  expect(seen).toEqual(new Set(keyCommands.map(({ type }) => type)));
});

test("every writing route of keys, locks, queues and sessions has a row", () => {
  const lines = Object.values(rows).flatMap(({ write }) => (typeof write === "function" ? [] : write[0]));
  const missing = areas
    .flatMap(entriesOf)
    .map(({ method, path }) => `${method} ${path}`)
    .filter((route) => /^(?!GET)\w+ \/v1\/(?:kv|txn|queue|lock|barrier|session)/u.test(route))
    .filter((route) => !lines.some((line) => line.startsWith(route.replace(/\/v1\/|\{.*/gu, ""))));
  expect(missing).toEqual(keyless);
});

test("a repeated deletion of a large tree spares the keys that were written since", async () => {
  const world = await KeyWriteWorld.open("team");
  await world.deleteLargeTree("&idempotency-key=once");
  expect(world.loggedKeyCommands().length).toBeGreaterThan(1);
  await world.deleteLargeTree("&idempotency-key=once");
  expect(world.logged).toBeEmpty();
});

test("a mirror below a large tree refuses its deletion before the first step", async () => {
  const world = await KeyWriteWorld.open("team");
  await world.mirror("tree/z/");
  expect(await world.deleteLargeTree()).toStartWith("409");
  expect(world.logged).toBeEmpty();
});

test("a refused transaction lists its mirrored keys among its other errors", async () => {
  const world = await KeyWriteWorld.open("team");
  await world.mirror("m/");
  const response = await world.request("PUT txn", [set, { KV: { Verb: "set", Key: "" } }]);
  expect(response).toMatch(
    /^409 .*"OpIndex":0,"What":"Key is mirrored.*"OpIndex":1,"What":"Must provide key/u,
  );
});

// The type checker runs this test.
export function proposesPastTheRules({ context }: KeyWriteWorld): unknown {
  // @ts-expect-error -- only `proposeKeyWrite` accepts a key command
  return propose(context.consensus, kvsCommand, KVSRequest.zero);
}
