import { expect, test } from "bun:test";
import { TokenStore, type TextStore } from "./token.ts";

const forTab = { isPersistent: false, datacenter: "dc2" };
const forBrowser = { isPersistent: true, datacenter: "dc2" };

function openStore(contents: object = {}): TextStore {
  const texts: Record<string, string> = { ...contents };
  const methods: TextStore = {
    getItem: (name) => texts[name] ?? null,
    setItem: (name, text) => void (texts[name] = text),
    removeItem: (name) => void Reflect.deleteProperty(texts, name),
  };
  return Object.setPrototypeOf(texts, methods) as TextStore;
}

/** Returns a function that loads the page in a tab of one browser. */
function openBrowser(browser = openStore()): (tab?: TextStore) => TokenStore {
  return (tab = openStore()) => new TokenStore({ tab: () => tab, browser: () => browser });
}

test("a token is scoped to the tab unless the user stays logged in", () => {
  const load = openBrowser();
  const first = openStore();
  load(first).logIn("a", forTab);
  expect([load(first).token.value, load().token.value]).toEqual(["a", ""]);
  load(first).logIn("b", forBrowser);
  expect([load(first).token.value, load().token.value, load().datacenter]).toEqual(["b", "b", "dc2"]);
  load(first).logOut();
  expect([load(first).token.value, load().token.value]).toEqual(["", ""]);
});

test.each([forTab, forBrowser])("a logout reaches every tab, however it logged in: %j", (options) => {
  const load = openBrowser();
  const [first, second, anonymous] = [openStore(), openStore(), load()];
  const separate = load(second);
  separate.logIn("other", forTab);
  load(first).logIn("a", options);
  const running = load(openStore(first));
  const discarded = openStore({ ...first, "proconsul-draft dc1 key": "secret", foreign: "kept" });

  load(first).logIn("b", options);
  expect(running.isEnded()).toBe(false);
  load(first).logOut();

  expect([running, separate, anonymous].map((tab) => tab.isEnded())).toEqual([true, true, false]);
  expect([load(discarded).token.value, load(second).token.value]).toEqual(["", ""]);
  expect([Object.keys(first), Object.keys(discarded)]).toEqual([[], ["foreign"]]);
  load(first).logIn("a", options);
  expect([load(first).token.value, load(first).isEnded()]).toEqual(["a", false]);
});

test("a logout leaves only the tokens that the UI obtained to be revoked, and shares no secret", () => {
  const browser = openStore();
  const load = openBrowser(browser);
  const discarded = openStore();
  const [pasted, issued, own] = [load(), load(), load()];
  pasted.logIn("secret-pasted", forTab);
  issued.logIn("secret-issued", { ...forTab, isIssued: true });
  load(discarded).logIn("secret-discarded", { ...forTab, isIssued: true });
  own.logIn("secret-own", forTab);
  load().logIn("secret-persistent", { ...forBrowser, isIssued: true });

  own.logOut();
  for (const tab of [pasted, issued]) tab.clearTab();

  expect([pasted, issued, load(discarded), own, own].map((tab) => tab.takeAbandoned())).toEqual([
    [],
    ...["issued", "discarded", "persistent"].map((name) => [{ token: `secret-${name}`, datacenter: "dc2" }]),
    [],
  ]);
  expect(JSON.stringify(browser)).not.toContain("secret");
});

test("a logout also ends the login that a reload would resume", () => {
  const load = openBrowser();
  const [own, persistent] = [load(), load()];
  own.logIn("a", forTab);
  persistent.logIn("b", forBrowser);
  own.logOut();
  expect([persistent.isEnded(), load().token.value]).toEqual([true, ""]);
});

test("tabs share a token that an earlier release stored", () => {
  const load = openBrowser(openStore({ "proconsul-token": "a", "proconsul-logout": "1" }));
  const [first, second] = [load(), load()];
  expect([second.token.value, second.isEnded()]).toEqual(["a", false]);
  first.logOut();
  expect(second.isEnded()).toBe(true);
});

test("without storage, a login lasts as long as the page", () => {
  const refuse = (): never => {
    throw new DOMException("denied", "SecurityError");
  };
  const keeper = new TokenStore({ tab: refuse, browser: refuse });
  keeper.logIn("a", forBrowser);
  expect(keeper.token.value).toBe("a");
  keeper.logOut();
  expect(keeper.token.value).toBe("");
});
