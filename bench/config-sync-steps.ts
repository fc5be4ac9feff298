/**
 * Measures the CPU time of each step of a `config sync` plan in memory, at a tenth of the objects and at all:
 *
 *     bun bench/config-sync-steps.ts [--objects N]
 *
 * Policies, roles, `service-defaults` and intentions are a quarter each, and each role has a token. The commit changes
 * every object, and the wildcard intention. It passes each policy's denial on to the next role, which forces the order.
 */
import { parseArgs } from "node:util";
import { loadEntry, loadPolicy, loadRole, type FileContext } from "../src/cli/commands/config-sync/files.ts";
import { rehearse } from "../src/cli/commands/config-sync/rehearse.ts";
import { renderPlan } from "../src/cli/commands/config-sync/render.ts";
import { parseRule, type SyncObject } from "../src/client/config-sync/objects.ts";
import { isChange } from "../src/client/config-sync/plan.ts";
import { protectGrants } from "../src/client/config-sync/prune.ts";
import { assert } from "../src/lib/assert.ts";
import { ProconsulError, unlessThrown } from "../src/lib/errors.ts";
import { factsOf, stateOf, stepsOf, token } from "../tools/harness/sync-plans.ts";

const { values: options } = parseArgs({ options: { objects: { type: "string", default: "50000" } } });

type Files = readonly (readonly [path: string, content: string | object])[];

function commit(count: number, version: number): Files {
  const denied = (Name: string): object => ({ Name, Action: "deny" });
  const Permissions = [{ Action: "allow", HTTP: { PathPrefix: `/v${version}` } }];
  const services = Array.from({ length: count }, (_, at): Files => {
    const Name = `s${at}`;
    const Sources = [{ Name: "web", Permissions }, denied(version === 0 ? "a" : "b")];
    return [
      [
        `policies/p${at}.hcl`,
        `key_prefix "" { policy = "read" }\nkey_prefix "${at - version}/" { policy = "deny" }`,
      ],
      [
        `roles/r${at}.json`,
        {
          Description: `v${version}`,
          Policies: [at, at + 1].filter((one) => one < count).map((one) => ({ Name: `p${one}` })),
        },
      ],
      [`config/d${at}.json`, { Kind: "service-defaults", Name, Protocol: version === 0 ? "http" : "http2" }],
      [`config/i${at}.json`, { Kind: "service-intentions", Name, Sources }],
    ];
  });
  const Sources = [{ Name: "*", Action: "allow" }, denied(version === 0 ? "b" : "a")];
  return [...services.flat(), ["config/all.json", { Kind: "service-intentions", Name: "*", Sources }]];
}

function contextOf(files: Files): FileContext {
  const bytesOf = (content: string | object): Uint8Array =>
    new TextEncoder().encode(typeof content === "string" ? content : JSON.stringify(content, null, 1));
  return {
    files: new Map(files.map(([path, content]) => [path, bytesOf(content)])),
    namespace: "",
    warn: console.error,
  };
}

function parse(context: FileContext): readonly SyncObject[] {
  return Array.from(context.files.keys(), (path) => {
    const load = path.startsWith("policies/") ? loadPolicy : path.startsWith("roles/") ? loadRole : loadEntry;
    return load(path, context).object;
  });
}

function measure(objectCount: number): Readonly<Record<string, number>> {
  const figures: Record<string, number> = {};
  const timed = <T>(name: string, work: () => T): T => {
    const start = process.cpuUsage();
    const result = work();
    const { user, system } = process.cpuUsage(start);
    figures[name] = Math.round((user + system) / 1000);
    return result;
  };

  const count = objectCount / 4;
  const state = stateOf(parse(contextOf(commit(count, 0))));
  const files = contextOf(commit(count, 1));
  const wanted = timed("parse", () => parse(files));
  const steps = timed("compare", () => stepsOf(state, wanted));
  timed("validate", () =>
    assert(
      wanted.every((one) => one.problem?.() === undefined),
      "the files are valid",
    ),
  );
  timed("render", () => renderPlan({ state, steps }, { diff: true, strict: true }));

  const facts = factsOf(
    state,
    state.roles.map(({ ID }) => token([ID])),
    "deny",
  );
  const changes = steps.filter(isChange);
  const { blocked } = timed("rehearse", () => rehearse(changes, [], facts));
  assert(blocked.size === 0, "the commit has an order");

  const rules = state.roles.map(({ Name }, at) =>
    parseRule({ BindType: "role", BindName: at % 2 === 0 ? `x${Name}` : `${Name}-\${value.a}` }, ""),
  );
  const deletions = timed("prune", () =>
    protectGrants(stepsOf(state, []), state, { links: new Map(), rules, doubt: undefined }),
  );
  timed("render a prune", () => renderPlan({ state, steps: deletions }, { diff: false, strict: false }));
  const pruned = timed("rehearse a prune", () => rehearse(deletions, [], factsOf(state, [], "deny")));
  assert(pruned.order.length === state.objects.size, "all is deleted");

  const Sources = Array.from({ length: objectCount }, (_, at) => ({
    Name: `s${at}`,
    Action: at === objectCount - 1 ? "alow" : "allow",
  }));
  const path = "config/a.json";
  const file = loadEntry(path, contextOf([[path, { Kind: "service-intentions", Name: "db", Sources }]]));
  timed("find a bad line among as many sources", () =>
    unlessThrown(ProconsulError, () => file.verify((one) => one.problem?.())),
  );
  return figures;
}

const counts = [Number(options.objects) / 10, Number(options.objects)];
const columns = counts.map(measure);
console.log(`| CPU time in ms | ${counts.join(" objects | ")} objects |\n|---|---:|---:|`);
for (const name of Object.keys(columns[0] ?? {}))
  console.log(`| ${name} | ${columns.map((one) => one[name]).join(" | ")} |`);
