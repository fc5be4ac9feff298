/** Runs each page's commands in order in an empty directory and compares their output with the page. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { filesBelow } from "../../tools/check/source-files.ts";
import { haveEnvoy } from "../../tools/harness/envoy.ts";
import { Reader } from "../support/manual/reader.ts";
import { stepsOf, type Step } from "../support/manual/steps.ts";
import { haveProgram } from "../../tools/harness/needs.ts";

const root = join(import.meta.dirname, "../..");
const slowMs = 240_000;
const envoy = haveEnvoy();
const stepsIn = (page: string): readonly Step[] => stepsOf(page, readFileSync(join(root, page), "utf8"));

/** Pages that need Envoy. */
const withEnvoy = ["docs/mesh/quick-start.md", "docs/mesh/gateways.md", "docs/mesh/peering.md"];
const secret = "3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5";
const tokens = `tokens { initial_management = "${secret}" default = "${secret}" }`;
/** The API examples run with a management token. */
const agentOfApi = [`proconsul agent -dev -hcl='acl { enabled = true ${tokens} }'`, `TOKEN=${secret}`].map(
  (command) => ({ location: "before", command, shown: undefined }),
);

/** These need several machines: `packages/production-cluster.ts` and `cluster/primary-datacenter.test.ts` run them. */
const production = new Set([
  "docs/start/production-cluster.md",
  "docs/secure/offline-ca.md",
  "docs/operate/primary-datacenter.md",
]);

const startsAgent = (steps: readonly Step[]): boolean =>
  steps.some(({ command }) => /\bproconsul agent (?!-dev$)/mu.test(command));
/** Chinese pages have the commands of the English ones (`docs.test.ts`). */
const pages = [
  "README.md",
  ...filesBelow(root, "docs").filter((path) => /^docs\/(?!zh\/).*\.md$/u.test(path)),
]
  .filter((page) => !production.has(page) && (envoy !== undefined || !withEnvoy.includes(page)))
  .map((page) => ({
    page,
    steps: page === "docs/reference/http-api.md" ? [...agentOfApi, ...stepsIn(page)] : stepsIn(page),
  }))
  .filter(({ steps }) => steps.length > 0)
  // Pages that share an agent come first.
  .toSorted((one, other) => Number(startsAgent(one.steps)) - Number(startsAgent(other.steps)));

const isReady = [
  haveProgram("bash", ["--version"]),
  haveProgram("curl", ["--version"]),
  haveProgram("dig"),
  haveProgram("openssl", ["version"]),
  haveProgram("python3", ["--version"]),
].every(Boolean);

let reader: Reader | undefined;
beforeAll(async () => {
  if (!isReady) return;
  reader = await Reader.open();
  if (envoy !== undefined) reader.install("envoy", envoy);
}, slowMs);
afterAll(() => reader?.[Symbol.asyncDispose](), slowMs);

test.skipIf(!isReady).each(pages)(
  "$page shows what its commands print",
  async ({ steps }) => {
    await reader?.open();
    for (const step of steps) await reader?.take(step);
  },
  slowMs,
);

test("most pages have commands to type", () => {
  expect(pages.length).toBeGreaterThan(20);
});
