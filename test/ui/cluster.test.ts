/** Browser tests for the Cluster page, while three servers with ACLs fail one after the other. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import type { Page } from "playwright-core";
import { until } from "../../src/runtime/testing/until.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  openPage,
  showPage,
} from "../support/browser.ts";
import { Cluster, type ClusterAgent } from "../../tools/harness/cluster.ts";
import { fast, network } from "../../tools/harness/server-cluster.ts";
import { claimsOfAbsence, sampleUrls, visitAll } from "./routes.ts";

const secret = "f0f0f0f0-1111-4222-8333-444444444444";
const timeoutMs = 240_000;
const config = `acl { enabled = true, default_policy = "deny", tokens { initial_management = "${secret}", agent = "${secret}" } }`;
/** An election on a busy host would fail the download. */
const steady = "performance { raft_multiplier = 5 }";

async function logIn(page: Page): Promise<void> {
  await page.getByLabel("Token", { exact: true }).fill(secret);
  await page.keyboard.press("Enter");
  await page.getByText("Logged in", { exact: true }).waitFor();
}

describeInBrowser("a cluster of three servers", () => {
  let cluster: Cluster;
  let servers: readonly [ClusterAgent, ClusterAgent, ClusterAgent];
  let client: ClusterAgent;
  const put = (path: string, body: string): Promise<boolean> =>
    until(`${path} is written`, async () => {
      const { status } = await servers[0].send(path, {
        method: "PUT",
        body,
        headers: { "X-Consul-Token": secret },
      });
      return status === 200;
    });
  beforeAll(async () => {
    cluster = new Cluster(network(4));
    const join = ["-server", "-bootstrap-expect=3", `-retry-join=${cluster.network.address(1)}`];
    const start = (host: number): ClusterAgent =>
      cluster.start({
        name: `s${host}`,
        host,
        args: [...join, ...fast(cluster), "-ui", `-hcl=${config}`, `-hcl=${steady}`],
      });
    servers = [start(1), start(2), start(3)];
    const args = [`-retry-join=${cluster.network.address(1)}`, ...fast(cluster), "-ui", `-hcl=${config}`];
    client = cluster.start({ name: "n1", host: 4, args });
    await put("/v1/kv/color", "blue");
    await put("/v1/operator/backup", '{"MaxAge": "24h"}');
  }, timeoutMs);
  afterAll(() => cluster[Symbol.asyncDispose]());

  test(
    "shows the last backup and the servers one click from the overview, and downloads a snapshot",
    async () => {
      const { page, problems } = await showPage(`${servers[0].url}/ui/dc1/overview`);
      await logIn(page);
      await page.getByRole("link", { name: "Cluster", exact: true }).click();
      await page.getByText("1 server may fail").waitFor();
      await page.getByRole("row", { name: /^s3 passing .*Proconsul.* Yes, the quorum holds$/u }).waitFor();
      await page.getByText(/^\d+ of \d+ checks pass\.$/u).waitFor();
      await page.getByText("Mesh root CA").waitFor();
      await page.getByRole("button", { name: "Download a snapshot…" }).click();
      const download = page.waitForEvent("download").catch(async (cause: unknown) => {
        throw new Error(`no download: ${(await page.getByRole("dialog").allInnerTexts()).join()}`, { cause });
      });
      await page.getByRole("button", { name: "Download", exact: true }).click();
      expect(Bun.gunzipSync(readFileSync(await (await download).path())).length).toBeGreaterThan(0);
      await page.getByRole("group", { name: "Last verified backup" }).getByText("Verified at").waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "announces a lost server on every page, and forbids the next restart",
    async () => {
      await servers[2].end("SIGKILL");
      const { page, problems } = await showPage(`${servers[0].url}/ui/dc1/overview`);
      await page.getByText("Server s3 is unreachable. One more failure loses the quorum.").waitFor();
      await page.locator(".tile .state-critical", { hasText: "Failure tolerance: 0" }).waitFor();
      await followLink(page, `${servers[0].url}/ui/dc1/sessions`);
      await page.getByRole("link", { name: "Show servers" }).click();
      await page.getByText("Unreachable: s3").waitFor();
      await page.getByRole("row", { name: /^s2 .* No, the quorum needs it$/u }).waitFor();
      expect(await accessibilityViolations(page)).toEqual([]);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "without a leader, a new tab logs in, names the missing servers, and still reads",
    async () => {
      await servers[1].end("SIGKILL");
      await until("s1 has no leader", async () => (await servers[0].json("/v1/status/leader")) === "");
      const { page, problems } = await openPage(`${servers[0].url}/ui/dc1/overview`);
      await logIn(page);
      await page.getByRole("heading", { name: "No cluster leader" }).waitFor();
      await page.getByRole("heading", { name: /^Last known: /u }).waitFor();
      await page.getByRole("link", { name: "Show servers" }).click();
      await page.getByText(/^Unreachable: s2/u).waitFor();
      await page.getByText(/^Missing: s2/u).waitFor();
      await page.getByText("Recover from permanent server loss").click();
      expect(JSON.parse(await page.locator(".leaderless pre").innerText())).toEqual([
        { id: expect.any(String), address: `${servers[0].address}:8300`, non_voter: false },
      ]);
      expect(await accessibilityViolations(page)).toEqual([]);
      await page.getByRole("link", { name: "Activity" }).click();
      await page.getByText("Leader elected").first().waitFor();
      await page.getByRole("link", { name: "color" }).click();
      await page.locator(".output").getByText("blue").waitFor();
      await page.getByText("No cluster leader: writes are unavailable.").first().waitFor();
      expect(await page.getByRole("button", { name: "Edit", exact: true }).isDisabled()).toBe(true);
      expect(problems).toEqual([]);
    },
    timeoutMs,
  );

  test(
    "with two servers down, the table agrees with the diagnosis, and with all down, no page concludes anything",
    async () => {
      const { page, problems } = await openPage(`${client.url}/ui/dc1/cluster`, { token: secret });
      for (const name of ["s2", "s3"]) {
        await page.getByRole("row", { name: new RegExp(`^${name} unreachable .*Start it`, "u") }).waitFor();
      }
      await page.getByText("Recover from permanent server loss").click();
      await page.locator(".leaderless").getByText("proconsul operator recover inspect DATA-DIR").waitFor();

      await followLink(page, `${client.url}/ui/dc1/overview`);
      await page.locator(".tile", { hasText: /^\s*Nodes.*Last known: /u }).waitFor();
      await page.locator(".tile", { hasText: /^\s*Servers.*state unknown/u }).waitFor();

      await servers[0].end("SIGKILL");
      await page.locator(".disconnected").getByRole("link", { name: "Show servers" }).click();
      await page.getByText("no server responds", { exact: true }).waitFor();
      await page.getByRole("row", { name: /^s1 unreachable unknown .*Start it$/u }).waitFor();

      const id = "00000000-1111-4222-8333-444444444444";
      const claims: string[] = [];
      const urls = sampleUrls(client.url, { token: id, policy: id, role: id, query: id });
      for await (const url of visitAll(page, urls)) {
        claims.push(...(await claimsOfAbsence(page)).map((text) => `${text} on ${url}`));
      }
      expect([...claims, ...problems]).toEqual([]);
    },
    timeoutMs,
  );
});
