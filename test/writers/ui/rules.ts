/** Runs the rules of the UI's writes against rows, in a browser, and compares the whole state. */
import { describe, expect, test } from "bun:test";
import type { Locator, Page, Request } from "playwright-core";
import { until } from "../../../src/runtime/testing/until.ts";
import { followLink, openPage } from "../../support/browser.ts";
import { scopes, sharedFederation, type Json, type Scope } from "../federation.ts";
import { changesBetween, readState } from "../state.ts";
import { button, dialog, type Changes, type Race, type RowContext, type UiRow } from "./row.ts";

export const timeoutMs = 180_000;
const primary: Scope = { datacenter: "dc1", namespace: "default" };
const injectedFailure = "injected failure";
let runCount = 0;

export async function seed(row: UiRow): Promise<RowContext> {
  const federation = await sharedFederation();
  const scope = row.scope ?? { datacenter: "dc2", namespace: "team" };
  const callIn =
    (targets: readonly Scope[], datacenter: string) =>
    async (request: string, body?: unknown): Promise<Json> => {
      const responses = await Promise.all(targets.map((target) => federation.call(target, request, body)));
      return responses[
        targets.findIndex((one) => one.datacenter === datacenter && one.namespace === scope.namespace)
      ];
    };

  runCount += 1;
  const context: RowContext = {
    name: `ui${String(runCount).padStart(3, "0")}`,
    scope,
    federation,
    call: (request, body) => federation.call(scope, request, body),
    callEverywhere: callIn(scopes, scope.datacenter),
    callInNamespaces: callIn(
      scopes.filter(({ datacenter }) => datacenter === "dc1"),
      "dc1",
    ),
    seeded: undefined,
  };
  return { ...context, seeded: await row.seed(context) };
}

function baseUrl({ federation, scope }: RowContext): string {
  return `${federation.url("dc1")}/ui/${scope.namespace === "default" ? "" : `~${scope.namespace}/`}${scope.datacenter}`;
}

export async function open(row: UiRow, context: RowContext, token = context.federation.token) {
  // Waits for the replication of what was seeded.
  await readState(context.federation);
  const watched = await openPage(`${baseUrl(context)}/${row.path(context)}`, { token });
  watched.page.setDefaultTimeout(Number(process.env["UI_TIMEOUT_MS"] ?? 60_000));
  return watched;
}

/** Returns a function that lists the changes since this call. */
export async function trackChanges({ federation }: RowContext): Promise<() => Promise<Changes>> {
  const before = await readState(federation);
  return async () => changesBetween(before, await readState(federation));
}

export function lastButton(page: Page, row: UiRow): Locator {
  return row.button === undefined ? dialog(page).locator(".buttons button").last() : button(page, row.button);
}

export function waitForText(page: Page, text: string | RegExp): Promise<void> {
  return page.getByText(text).filter({ visible: true }).first().waitFor();
}

export function waitForSuccess(page: Page, { success }: UiRow): Promise<void> {
  return success === undefined
    ? page.locator(".notice:not(.is-error)").first().waitFor()
    : waitForText(page, success);
}

function isWrite(request: Request): boolean {
  const isRead =
    /\/acl\/(?:authorize|explain)/u.test(request.url()) ||
    (request.postData() ?? "").startsWith('[{"KV":{"Verb":"get');
  return request.method() !== "GET" && !isRead;
}

async function failOnce(page: Page, row: UiRow): Promise<void> {
  await page.route("**/v1/**", (route) =>
    isWrite(route.request()) ? route.fulfill({ status: 400, body: injectedFailure }) : route.fallback(),
  );
  await lastButton(page, row).click();
  await waitForText(page, injectedFailure);
  // A batch shows a refusal while it still runs.
  await lastButton(page, row).click({ trial: true });
  await page.unrouteAll({ behavior: "wait" });
}

async function checkWrite(row: UiRow): Promise<void> {
  const context = await seed(row);
  const { page, problems } = await open(row, context);
  await row.prepare(page, context);
  const changes = await trackChanges(context);

  await lastButton(page, row).waitFor();
  expect(await dialog(page).locator(".scope").allInnerTexts()).toEqual(
    row.scopeLabel === undefined ? [] : [row.scopeLabel],
  );

  await failOnce(page, row);

  const writes: string[] = [];
  page.on("request", (request) => {
    if (isWrite(request)) writes.push(`${request.method()} ${request.url()} ${request.postData()}`);
  });
  await lastButton(page, row).dblclick();
  await waitForSuccess(page, row);

  expect(await changes()).toEqual(row.changes(context));
  expect(writes).toEqual([...new Set(writes)]);
  expect(problems).toEqual([]);
}

async function checkRace(row: UiRow, race: Race): Promise<void> {
  const context = await seed(row);
  const { page, problems } = await open(row, context);
  await row.prepare(page, context);
  await lastButton(page, row).click({ trial: true });
  const typed = await row.draft?.(page).inputValue();

  await race.act(context, page);
  const changes = await trackChanges(context);
  await lastButton(page, row).click();
  await waitForText(page, race.message);

  expect(await changes()).toEqual(race.changes?.(context) ?? {});
  if (race.changes === undefined) expect(await row.draft?.(page).inputValue()).toBe(typed);

  if (race.keepsMine) {
    await page.locator(".banner .line-added, .banner .line-removed").first().waitFor();
    await button(page, "Keep mine").click();
    await lastButton(page, row).click();
    await waitForSuccess(page, row);
    expect(await changes()).toEqual(row.changes(context));
  }
  expect(problems).toEqual([]);
}

export async function logInAgain(page: Page, token: string): Promise<void> {
  const field = page.locator("#login input[type=password]");
  await field.fill(token);
  await field.press("Enter");
  await field.waitFor({ state: "detached" });
}

async function checkDraft(row: UiRow, fieldOf: (page: Page) => Locator): Promise<void> {
  const context = await seed(row);
  const { federation } = context;
  const own = await federation.call(primary, "PUT /v1/acl/token", {
    Policies: [{ Name: "global-management" }],
  });
  const { page } = await open(row, context, own.SecretID);
  const readStorage = (): Promise<string> => page.evaluate("JSON.stringify([sessionStorage, localStorage])");
  await until("the UI's session", async () => (await readStorage()).includes("proconsul-session"));
  const storage = await readStorage();

  await row.prepare(page, context);
  const typed = await fieldOf(page).inputValue();
  // Only an empty entry tells other tabs that this one has a draft.
  expect((await readStorage()).replace(/"proconsul-unsaved [\d.e-]+":""/u, "")).toBe(storage);

  const questions: string[] = [];
  page.on("dialog", (question) => {
    questions.push(question.message());
    void question.dismiss();
  });
  await followLink(page, `${baseUrl(context)}/services`);
  expect(questions).toEqual(["Discard your unsaved changes?"]);

  const submit = await lastButton(page, row).elementHandle();
  await federation.call(primary, `DELETE /v1/acl/token/${own.AccessorID}`);
  const changes = await trackChanges(context);
  // The rejected write opens the login form, unless a poll has done so.
  await submit?.dispatchEvent("click");
  await logInAgain(page, federation.token);
  expect(await fieldOf(page).inputValue()).toBe(typed);

  await lastButton(page, row).click();
  await waitForSuccess(page, row);
  expect(await changes()).toEqual(row.changes(context));
  expect(questions).toHaveLength(1);
}

async function checkNotOffered(row: UiRow, absent: NonNullable<UiRow["notOfferedElsewhere"]>): Promise<void> {
  const context = await seed(row);
  const { page } = await open(row, { ...context, scope: { ...context.scope, datacenter: "dc2" } });

  await waitForText(page, absent.loaded);

  const offers = page
    .getByRole("button", { name: absent.button, exact: true })
    .or(page.getByRole("link", { name: absent.button, exact: true }));
  expect(await offers.count()).toBe(0);
}

/** Call this within `describeInBrowser`. */
export function describeRows(rows: readonly UiRow[]): void {
  for (const row of rows) {
    describe(`${row.writer}: ${row.title}`, () => {
      const { draft, notOfferedElsewhere } = row;
      test("changes only its target, once, after a failed attempt", () => checkWrite(row), timeoutMs);
      for (const race of row.races) test(race.title, () => checkRace(row, race), timeoutMs);
      if (draft) test("keeps its draft past a link and a login", () => checkDraft(row, draft), timeoutMs);
      if (notOfferedElsewhere)
        test(
          "is not offered for another datacenter",
          () => checkNotOffered(row, notOfferedElsewhere),
          timeoutMs,
        );
    });
  }
}
