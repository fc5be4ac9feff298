/** Compares the rehearsal with a server on random writes. `PROCONSUL_TEST_PROGRAM` may name Consul. */
import { expect, test } from "bun:test";
import { entryOfFile } from "../../src/client/config-sync/objects.ts";
import type { JsonRecord } from "../../src/client/json/shape.ts";
import { must } from "../../src/lib/assert.ts";
import { seededRng, type Rng } from "../../src/lib/rng.ts";
import { EntryRehearsal, withoutNewProtocol } from "../../src/mesh/config/rehearsal.ts";
import { unusableProblem } from "../../src/mesh/config/validate.ts";
import { testSeed } from "../support/seed.ts";
import { World } from "./world.ts";

/** `SYNC_WRITES` sets a longer run. */
const writeCount = Number(process.env["SYNC_WRITES"] ?? 400);

/** Returns an entry that is valid by itself, and the namespace to write it to. */
function randomEntry(rng: Rng, namespaces: readonly string[]): readonly [JsonRecord, string] {
  const pick = <T>(...items: readonly T[]): T => items[rng.below(items.length)] as T;
  const service = (): string => (rng.chance(1, 20) ? "A" : pick("a", "b", "c", "d"));
  const [Name, protocol] = [service(), pick("http", "http", "tcp", "grpc")];
  const target = (): object => ({
    Service: pick(...["a", "b", "c", "d"].filter((one) => one !== Name)),
    ...(rng.chance(1, 4) && { ServiceSubset: "v1" }),
    ...(rng.chance(1, 4) && { Namespace: pick(...namespaces) }),
  });
  const source = pick({ Action: "allow" }, { Permissions: [{ Action: "allow", HTTP: { PathPrefix: "/" } }] });
  const resolver = pick(
    {},
    { Subsets: { v1: {} } },
    { Redirect: target() },
    { Failover: { "*": target() } },
    { Redirect: { Datacenter: "dc2" } },
  );

  const namespaced = pick<JsonRecord>(
    {
      Kind: "service-defaults",
      Name,
      Protocol: protocol,
      ...(rng.chance(1, 8) && { MutualTLSMode: "permissive" }),
    },
    { Kind: "service-defaults", Name, Protocol: protocol },
    { Kind: "service-resolver", Name, ...resolver },
    { Kind: "service-splitter", Name, Splits: [{ Weight: 100, ...target() }] },
    { Kind: "service-router", Name, Routes: [{ Destination: target() }] },
    {
      Kind: "service-intentions",
      Name,
      Sources: [{ Name: "x", ...source }],
      ...(rng.chance(1, 4) && { JWT: { Providers: [{ Name: "sso" }] } }),
    },
    pick<JsonRecord>(
      {
        Kind: "ingress-gateway",
        Name: "gate",
        Listeners: [{ Port: 80, Protocol: protocol, Services: [{ Name }] }],
      },
      { Kind: "terminating-gateway", Name: "gate", Services: [{ Name }] },
    ),
  );
  const global = pick<JsonRecord>(
    { Kind: "proxy-defaults", Name: "global", Config: { protocol } },
    { Kind: "mesh", AllowEnablingPermissiveMutualTLS: rng.chance(1, 2) },
    { Kind: "jwt-provider", Name: "sso", JSONWebKeySet: { Remote: { URI: "https://sso.test/" } } },
    {
      Kind: "exported-services",
      Name: "default",
      Services: [{ Name: pick(Name, "*"), Consumers: [{ Peer: "east" }] }],
    },
  );
  return rng.chance(1, 5) ? [global, ""] : [namespaced, rng.chance(1, 5) ? pick(...namespaces) : ""];
}

test("predicts which writes and deletions the server refuses", async () => {
  await using world = new World();
  await world.startAlone();
  const refusalOf = (line: string, body?: object): Promise<string | undefined> =>
    world.call(line, body).then(() => undefined, String);
  const isConsul = (await refusalOf("GET namespaces"))?.includes("404") === true;
  if (!isConsul) await world.call("PUT namespace", { Name: "team" });

  const rng = seededRng(testSeed);
  const rehearsal = new EntryRehearsal([], { isConsul });
  const stored = new Map<string, readonly [JsonRecord, string]>();
  const wrong: string[] = [];
  let [sent, refused] = [0, 0];
  for (let count = 0; count < writeCount; count += 1) {
    const existing =
      rng.chance(2, 5) && stored.size > 0 ? [...stored.values()][rng.below(stored.size)] : undefined;
    const [body, namespace] = existing ?? randomEntry(rng, isConsul ? [""] : ["", "team"]);
    const object = entryOfFile(body, namespace);
    const change = { entry: must(object.entry, "it is an entry"), isGone: existing !== undefined };
    const [path, query] = [
      `config/${object.kind}/${object.name}`,
      namespace === "" ? "" : `?ns=${namespace}`,
    ];
    const key = (path + query).toLowerCase();
    // Servers do not validate a write that changes nothing, and a sync sends none.
    if (!change.isGone && Bun.deepEquals(stored.get(key)?.[0], body)) continue;
    const predicted =
      object.problem?.() ??
      unusableProblem(change.entry) ??
      rehearsal.refusal(isConsul ? withoutNewProtocol(change) : change)?.problem;

    sent += 1;
    const actual = await (change.isGone
      ? refusalOf(`DELETE ${path}${query}`)
      : refusalOf(`PUT config${query}`, body));
    if ((predicted === undefined) !== (actual === undefined)) {
      wrong.push(`${count} ${JSON.stringify({ body, namespace, isGone: change.isGone, predicted, actual })}`);
    }
    if (actual !== undefined) {
      refused += 1;
      continue;
    }

    rehearsal.apply(change);
    if (change.isGone) stored.delete(key);
    else stored.set(key, [body, namespace]);
  }

  if (process.env["SYNC_WRITES"]) console.log({ sent, refused, wrong: wrong.length });
  expect(wrong).toEqual([]);
  expect(refused).toBeWithin(sent / 20, sent / 2);
});
