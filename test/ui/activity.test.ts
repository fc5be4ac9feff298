/** Browser tests for the Activity page, the strips in the lists, the metrics, locks and namespaces, with ACLs. */
import { afterAll, beforeAll, expect, test } from "bun:test";
import type { Page } from "playwright-core";
import { ApiCaller } from "../support/api-caller.ts";
import {
  accessibilityViolations,
  describeInBrowser,
  followLink,
  logIn,
  openPage,
  openPageInNewContext,
  showPage,
} from "../support/browser.ts";
import { jwtIssuer } from "../support/jwt-issuer.ts";
import { until } from "../../src/runtime/testing/until.ts";
import { managementToken as secret, startUiCluster, type UiCluster } from "../support/ui-cluster.ts";

const markup = "<img src=x onerror=alert(1)>";

let agent: UiCluster;
let root: ApiCaller;
let problems: readonly string[] = [];
const waits: Promise<unknown>[] = [];

async function open(path: string): Promise<Page> {
  const shown = await showPage(`${agent.httpUrl}/ui/dc1/${path}`);
  ({ problems } = shown);
  await logIn(shown.page, secret);
  return shown.page;
}

async function report(name: string, ...statuses: readonly string[]): Promise<void> {
  for (const Status of statuses) {
    const Check = { CheckID: name, ServiceID: name, Status, Output: `${name} ${markup}` };
    await root.json("PUT catalog/register", {
      Node: "rack",
      Address: "10.0.0.1",
      Service: { Service: name },
      Check,
    });
  }
}

const sessionOf = async (Name: string): Promise<string> =>
  (await root.json("PUT session/create", { Name, Node: "rack", NodeChecks: [] }))["ID"] ?? "";

async function fill(): Promise<void> {
  const alice = await root.withNewToken({ Description: "alice", Policies: [{ Name: "global-management" }] });
  await report("mail", "passing", "warning", "passing", "warning", "passing");
  await report("payments", "passing");
  await root.json("PUT kv-history/rule", { Prefix: "payments/" });
  await root.json("PUT kv/payments/password", "hunter2");
  await root.json("PUT kv/payments/pool", "fifty");
  await alice.json("PUT kv/payments/pool", "two");
  await report("payments", "critical");
}

async function contend(): Promise<void> {
  for (const name of ["holder", "first", markup]) {
    const session = await sessionOf(name);
    // The wait ends with the agent.
    waits.push(root.send(`PUT kv/deploy?acquire=${session}&queue=5m`).catch(() => undefined));
    await root.until("GET locks/deploy", new RegExp(session, "u"));
  }
}

describeInBrowser("an agent with a past", () => {
  beforeAll(async () => {
    agent = await startUiCluster({ hasAcls: true });
    root = new ApiCaller(agent, secret);
    await root.until("GET catalog/nodes", /Address/u);
    await fill();
  });
  afterAll(async () => {
    await agent[Symbol.asyncDispose]();
    await Promise.all(waits);
    expect(problems).toEqual([]);
  });

  test("two clicks from the overview show the key change that preceded a failure, with author and difference", async () => {
    const page = await open("overview");
    await page.getByRole("link", { name: "What changed?" }).click();
    const change = page.locator(".event-critical ~ .event-key").first();
    await change.getByRole("button", { name: "Difference" }).click();
    await change.getByRole("table").waitFor();
    expect(await change.innerText()).toMatch(/Key changed\s+payments\/pool.*by alice.*"fifty"\s+"two"/su);
    expect(await page.locator(".event-critical").innerText()).toContain(markup);
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("the chart narrows the list by dragging and by keyboard", async () => {
    const page = await open("activity");
    const [chart, none, failure] = [
      page.getByRole("slider"),
      page.getByText("No changes are recorded"),
      page.getByText("Check failing"),
    ];
    await chart.dragTo(chart, { sourcePosition: { x: 300, y: 50 }, targetPosition: { x: 100, y: 50 } });
    await none.waitFor();
    expect(await page.locator(".stack.is-selected").count()).toBeGreaterThan(10);
    await page.keyboard.press("Escape");
    await failure.waitFor();
    await chart.press("Home");
    await none.waitFor();
    await chart.press("Shift+End");
    await failure.waitFor();
    expect(page.url()).toMatch(/from=\d+&to=\d+/u);
  });

  test("a search narrows it too, a secret is masked, new events wait for an open row, and a purge removes it", async () => {
    const page = await open("activity");
    await page.getByRole("searchbox").fill("password");
    await page.getByText("1 event", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Difference" }).click();
    await page.getByRole("button", { name: "Show the hidden value" }).waitFor();
    expect(await page.content()).not.toContain("hunter2");
    await root.json("DELETE kv/payments/password");
    await page.getByRole("button", { name: "Show new events" }).click();
    await page.getByText("Key deleted").waitFor();
    await root.json("PUT kv-history/purge?key=payments/password");
    await page.getByText("No events match.").waitFor();
  });

  test("a widened policy shows its author and its rules, and links to the policy", async () => {
    const rules = (level: string): string => `mesh = "read" key "${markup}" { policy = "${level}" }`;
    const { ID } = await root.json("PUT acl/policy", { Name: "widened", Rules: rules("read") });
    await root.json(`PUT acl/policy/${ID}`, { Name: "widened", Rules: rules("write") });
    const page = await open("activity?q=widened");
    await page.getByRole("button", { name: /^Access/u }).click();
    const row = page.locator(".event-acl", { hasText: "Policy changed" });
    await row.getByRole("button", { name: "Show all 3" }).click();

    expect(await row.locator(".event-grants > li").allInnerTexts()).toEqual([
      `+ key "${markup}" { policy = "write" }`,
      `− key "${markup}" { policy = "read" }`,
      '= mesh = "read"',
      "Show fewer",
    ]);
    expect(await row.locator(".event-author").innerText()).toBe("by Initial Management Token");
    expect(await row.getByRole("link").getAttribute("href")).toEndWith(`/acls/policies/${ID}`);
    expect([await accessibilityViolations(page), problems]).toEqual([[], []]);
  });

  test("logins are a count, and among the access events each names its subject", async () => {
    const { publicKey, issue } = jwtIssuer();
    const Config = { JWTValidationPubKeys: [publicKey], JWTSupportedAlgs: ["ES256"] };
    await root.json("PUT acl/auth-method", { Name: "jobs", Type: "jwt", Config });
    await root.json("PUT acl/binding-rule", { AuthMethod: "jobs", BindType: "service", BindName: "job" });
    for (const sub of ["ann", "bob", markup]) {
      const BearerToken = issue({ sub, iat: Math.floor(Date.now() / 1000) });
      await new ApiCaller(agent, "").json("POST acl/login", { AuthMethod: "jobs", BearerToken });
    }

    const page = await open("activity");
    const logins = page.locator(".event-acl", { hasText: "Logged in" });
    await page.getByText("Hiding 3 logins.").waitFor();
    expect(await logins.count()).toBe(0);
    await page.getByRole("link", { name: "Show access events" }).click();
    await logins.first().waitFor();
    expect(await logins.locator(".event-author").allInnerTexts()).toEqual([
      `by ${markup}`,
      "by bob",
      "by ann",
    ]);
  });

  test("a deleted token is named by its kind and its accessor ID", async () => {
    const { AccessorID } = await root.json("PUT acl/token", { Description: "short-lived" });
    await root.json(`DELETE acl/token/${AccessorID}`);
    const page = await open("activity?q=short-lived");
    await page.locator(".event-acl", { hasText: "Token deleted" }).getByText(String(AccessorID)).waitFor();
  });

  test("the service list shows each service's last hour, and the History tab a period's details", async () => {
    const page = await open("services");
    const mail = page.getByRole("row", { name: /^mail/u });
    await mail.getByTitle("flapping: 4 changes in 10 min").waitFor();
    await mail.getByRole("img", { name: /^warning \d\d:\d\d/u }).waitFor();
    await page
      .getByRole("row", { name: /^consul/u })
      .getByRole("img", { name: "No failures" })
      .waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await followLink(page, `${agent.httpUrl}/ui/dc1/services/payments/history`);
    await page.locator(".timeline").hover();
    expect(await page.locator(".chart-tip").innerText()).toMatch(/^failing.*payments <img/su);
  });

  test("two clicks from the overview show who waits for a lock, and the next one takes over live", async () => {
    await contend();
    const page = await open("overview");
    await page.getByRole("link", { name: "Sessions & locks" }).click();
    await page.getByRole("link", { name: "Locks", exact: true }).click();
    const holder = await page.locator(".cell-holders a").getAttribute("title");
    expect(await page.locator(".cell-waiters a").allInnerTexts()).toEqual(["first", markup]);
    expect(await accessibilityViolations(page)).toEqual([]);
    await root.json(`PUT kv/deploy?release=${holder}`);
    await page.locator(".cell-holders").getByText("first").waitFor();
    await page.getByRole("link", { name: "deploy" }).click();
    await page.locator(".key-lock").getByText(markup).waitFor();
  });

  test("queues show their depth and workers, also after a long one, and leases their last renewal", async () => {
    for (const Key of ["jobs/", "jobs/", "mail/"]) {
      await root.json(
        "PUT txn",
        Array.from({ length: 60 }, () => ({ KV: { Verb: "sequence", Key } })),
      );
    }
    await root.json(`PUT queue/claim/mail/?session=${await sessionOf("mailer")}`);
    await root.json("PUT lease/register", { Node: "lambda", TTL: "1h", Service: { Name: "resize" } });
    const page = await open("sessions/queues");
    await page.getByRole("row", { name: /jobs\/ 120 0 0 0 .* nobody unlimited attempts/u }).waitFor();
    await page.getByRole("row", { name: /mail\/ 59 1 0 0 .* mailer/u }).waitFor();
    await page.getByRole("link", { name: "Leases" }).click();
    const before = await page
      .getByRole("row", { name: "passing 1h" })
      .locator("time")
      .getAttribute("datetime");
    const [lease] = await root.json<{ ID: string }[]>("GET leases");
    await root.json(`PUT lease/renew/${lease?.ID}`);
    const shownMs = async (): Promise<number> =>
      Date.parse((await page.locator("main time").getAttribute("datetime")) ?? "");
    await until("the renewal shows", async () => (await shownMs()) > Date.parse(before ?? "") + 5);
  });

  test("dead letters show their reason, and a token that may write retries and deletes them", async () => {
    const session = await sessionOf("resizer");
    await root.json("PUT queue/settings/images/?max-attempts=1");
    for (const reason of ["corrupt", markup, "huge"]) {
      const key = await root.json<string>("PUT kv/images/?sequence");
      await root.json(`PUT queue/claim/images/?session=${session}`);
      await root.json(`PUT queue/release/${key}?session=${session}&reason=${encodeURIComponent(reason)}`);
    }
    await root.json("PUT kv/resizer/size");
    const overview = await open("overview");
    await overview.getByRole("region", { name: "Work queues" }).getByText("3 dead letters").waitFor();
    await overview.locator(".changes").getByRole("link", { name: "resizer/size" }).waitFor();
    expect(
      await overview
        .locator(".changes")
        .getByRole("link", { name: /\d{20}/u })
        .count(),
    ).toBe(0);

    const page = await open("sessions/queues?q=images");
    await page.getByText("1 attempt, backoff 1s–5m").waitFor();
    await page.getByRole("link", { name: "3 dead letters of images/" }).click();
    await page.getByRole("row", { name: `${markup} 1` }).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("row", { name: "corrupt" }).getByRole("button", { name: "Retry" }).press("Enter");
    await page.getByText("corrupt").waitFor({ state: "detached" });
    await page.getByRole("button", { name: "Delete all…" }).click();
    await page
      .getByRole("dialog", { name: "Delete 2 dead letters?" })
      .getByRole("button", { name: "Delete" })
      .click();
    await page.locator("h2:focus").waitFor();
    expect(await root.json<unknown>("GET queue/status/images/")).toMatchObject([{ Ready: 1, Dead: 0 }]);
  });

  test("queue items are a click away, older events a page, and a kind's chip filters", async () => {
    const page = await open("activity");
    await page.getByText(/Hiding [\d,]+ events of sequence keys/u).waitFor();
    await page.getByRole("link", { name: "Show them" }).click();
    await page.getByRole("link", { name: "Older events" }).click();
    await page.getByRole("link", { name: "Back to the newest" }).waitFor();
    await page.getByRole("button", { name: "Leaders 1" }).click();
    await page.getByText("1 event", { exact: true }).waitFor();
    await page.getByText("Leader elected").waitFor();
  });

  test("the metrics open with values from before the page did, and the arrow keys read them", async () => {
    await root.until("GET agent/metrics/history", /"Memory":\s*\[[^\]]*\d/u);
    const page = await open("agent/metrics");
    const memory = page.getByRole("slider", { name: "Memory" });
    expect(await memory.getAttribute("aria-valuetext")).toMatch(/Resident [\d.]+ MiB/u);
    await memory.locator("canvas").hover({ force: true });
    await memory.press("End");
    await memory.getByText(/Resident [\d.]+ MiB/u).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("the metrics name a caller as text, and keep the grouping and the scope in the address", async () => {
    const noisy = await root.withNewToken({ Description: markup, Policies: [{ Name: "global-management" }] });
    for (let count = 0; count < 7; count += 1) await noisy.json("GET catalog/nodes");
    const page = await open("agent/metrics");
    const table = page.getByRole("table", { name: "Top callers" });
    await page.getByRole("button", { name: "Token", exact: true }).click();
    await table.getByRole("columnheader", { name: "Operation" }).waitFor({ state: "detached" });
    await table.getByRole("row").filter({ hasText: markup }).getByText("7", { exact: true }).waitFor();
    await page.getByRole("button", { name: "Operation", exact: true }).click();
    await page.getByRole("button", { name: "This agent" }).click();
    await table.getByText("GET /v1/").first().waitFor();
    expect(new URL(page.url()).search).toBe("?by=operation&scope=local");
    expect(problems).toEqual([]);
  });

  test("the metrics explain a slow request, a server that did not answer and a Consul agent", async () => {
    const page = await open("more");
    const Phases = { RoomMs: 300, DiskMs: 2_200 };
    const json = {
      Agents: [
        { Name: "s1", Busy: 0.93, SlowThresholdMs: 500 },
        { Name: "s2", Error: "timeout" },
      ],
      Slow: [
        {
          Agent: "s1",
          Address: "172.17.0.2",
          ViaNode: "web",
          Operation: "KVS.Apply",
          Key: markup,
          Failed: true,
          DurationMs: 2_500,
          Phases,
        },
      ],
    };
    await page.route("**/v1/operator/load?*", (route) => route.fulfill({ json }));
    await page.route("**/v1/agent/load?*", (route) => route.fulfill({ status: 404 }));
    await followLink(page, `${agent.httpUrl}/ui/dc1/agent/metrics`);
    await page.getByText("s2 did not answer").waitFor();
    const row = page
      .getByRole("table", { name: "Slow requests" })
      .getByRole("row")
      .filter({ hasText: markup });
    expect(await row.textContent()).toMatch(
      /Failed.*2\.5 s.*disk 2\.2 s.*memory 300 ms.*172\.17\.0\.2.*via web/u,
    );
    expect(await accessibilityViolations(page)).toEqual([]);
    await page.getByRole("button", { name: "Pause" }).click();
    await page.getByRole("button", { name: "Resume" }).waitFor();
    await page.getByRole("button", { name: "This agent" }).click();
    await page.getByText("This view requires Proconsul").waitFor();
    await page.getByRole("button", { name: "Pause" }).waitFor();
    await page.unrouteAll();
    expect(problems).toEqual([]);
  });

  test("a second namespace brings the selector, its own data and its quota, and a tenant lands in it", async () => {
    const page = await open("kv");
    expect(await page.locator(".namespace").count()).toBe(0);
    await root.json("PUT namespace", { Name: "team", Description: markup, Quota: { Keys: 1, Objects: 50 } });
    await page.getByLabel("Namespace: default").click();
    expect(await page.getByRole("link", { name: "team" }).getAttribute("href")).toBe("/ui/~team/dc1/kv");
    await page.getByRole("link", { name: "Quotas and usage" }).click();
    const { SecretID = "" } = await root.json("PUT acl/token?ns=team", {
      Description: "tina",
      Policies: [{ Name: "namespace-management" }],
    });
    const tenant = await openPage(`${agent.httpUrl}/ui/dc1/kv`);
    await logIn(tenant.page, SecretID);
    await tenant.page.getByLabel("Namespace: team").waitFor();
    await new ApiCaller(agent, SecretID).json("PUT kv/ours", "v");
    await tenant.page.getByText("ours").first().waitFor();
    await tenant.page.getByRole("link", { name: "Activity" }).click();
    await tenant.page.getByText("by tina").waitFor();
    expect([tenant.page.url(), await tenant.page.getByText("payments").count(), tenant.problems]).toEqual([
      `${agent.httpUrl}/ui/~team/dc1/activity`,
      0,
      [],
    ]);
    await page.getByRole("row", { name: `team quota reached ${markup} 1 / 1` }).waitFor();
    await page.getByText(/^\d+ \/ 50$/u).waitFor();
    expect(await accessibilityViolations(page)).toEqual([]);
  });

  test("an intention from another namespace is named so, and deleting it spares its namesake", async () => {
    for (const source of ["team/web", "web"]) {
      await root.json(`PUT connect/intentions/exact?source=${source}&destination=db`, { Action: "allow" });
    }
    const page = await open("intentions");
    await page.getByRole("link", { name: "team/web" }).click();
    await page.getByRole("button", { name: "Delete…" }).click();
    await page.getByRole("dialog").getByRole("button", { name: "Delete" }).click();
    await root.until("GET connect/intentions/exact?source=team/web&destination=db", /^404/u);
    expect(await root.json<unknown>("GET connect/intentions")).toMatchObject([
      { SourceNS: "default", SourceName: "web" },
    ]);
  });

  test("the map shows the health of a service of another namespace", async () => {
    await report("ledger", "critical");
    await root.json("PUT connect/intentions/exact?source=team/web&destination=ledger", { Action: "allow" });
    const { page } = await openPage(`${agent.httpUrl}/ui/~team/dc1/map`);
    await logIn(page, secret);
    await page.locator(".is-down", { hasText: "default/ledger" }).waitFor();
  });

  test("a tenant is offered only what its namespace may have, and sees why the log is denied", async () => {
    const { SecretID = "" } = await root.json("PUT acl/token?ns=team", {
      Policies: [{ Name: "namespace-management" }],
    });
    const home = `${agent.httpUrl}/ui/~team/dc1`;
    const { page } = await openPage(`${home}/agent/logs`);
    await logIn(page, SecretID);
    await page.getByText("Only a policy of the default namespace").waitFor();
    await followLink(page, `${home}/acls/roles`);
    await page.getByText("CONSUL_NAMESPACE=team proconsul acl role create").waitFor();
    await followLink(page, `${home}/acls/tokens/create`);
    await page.getByText("builtin/service").waitFor({ state: "attached" });
    expect(await page.getByText(/builtin\/node|Node identities/u).count()).toBe(0);
  });

  test("the pages fit a phone, and are accessible in the dark theme and in Chinese", async () => {
    const phone = { viewport: { width: 360, height: 740 }, hasTouch: true, colorScheme: "dark" } as const;
    const { page, problems: found } = await openPageInNewContext(`${agent.httpUrl}/ui/dc1/more`, phone);
    await logIn(page, secret);
    await page.goto(`${agent.httpUrl}/ui/dc1/more?lang=zh`);
    await page.getByRole("heading", { name: "更多" }).waitFor();
    const signs = {
      "activity?q=payments": "检查异常",
      "sessions/locks": "已持续",
      namespaces: "已达配额",
      "agent/metrics": "常驻",
      "agent/metrics?scope=local": "线程耗时",
    };
    for (const [path, sign] of Object.entries(signs)) {
      await followLink(page, `${agent.httpUrl}/ui/dc1/${path}`);
      await page.getByText(sign).first().waitFor();
      expect([
        path,
        await page.evaluate("document.documentElement.scrollWidth"),
        await accessibilityViolations(page),
      ]).toEqual([path, 360, []]);
    }
    expect(found).toEqual([]);
  });

  test("rows that appear during a fling show their name, and the rest once it ends", async () => {
    for (let part = 0; part < 5; part += 1) {
      await root.json(
        "PUT txn",
        Array.from({ length: 64 }, (_, at) => ({
          Service: {
            Verb: "set",
            Node: "rack",
            Service: { Service: `many-${part}-${at}`, ID: `many-${part}-${at}` },
          },
        })),
      );
    }
    const page = await open("services");
    await page.getByText("many-0-0").waitFor();
    // A scrolled list holds back new rows, and a short one ignores flings.
    await until("the list has all rows", () =>
      page.evaluate<boolean>("document.documentElement.scrollHeight > 10000"),
    );
    // Two scroll events in one task, since frames may be far apart on a busy machine. It repeats, because the list
    // begins to listen only after it has appeared, and other updates change the page too.
    const fling = (): Promise<number> =>
      page.evaluate(`(async () => {
      const tops = scrollY < 2500 ? [10, 5000] : [4990, 0];
      for (const top of tops) { scrollTo(0, top); dispatchEvent(new Event("scroll")); }
      await new Promise((end) => {
        new MutationObserver(end).observe(document.body, { childList: true, subtree: true });
        setTimeout(end, 1000);
      });
      return document.querySelectorAll(".cell-name:only-child").length;
    })()`);
    await until("rows show only their name", async () => (await fling()) > 20);
    await page.locator(".cell-name:only-child").first().waitFor({ state: "detached" });
  });
});
