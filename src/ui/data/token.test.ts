import { expect, test } from "bun:test";
import { TokenStore, type TextStore } from "./token.ts";

function openStore(): TextStore {
  const texts = new Map<string, string>();
  return {
    getItem: (name) => texts.get(name) ?? null,
    setItem: (name, text) => void texts.set(name, text),
    removeItem: (name) => void texts.delete(name),
  };
}

test("a token is scoped to the tab unless the user stays logged in", () => {
  const browser = openStore();
  const openTab = (tab = openStore()): TokenStore =>
    new TokenStore({ tab: () => tab, browser: () => browser });
  const first = openStore();
  openTab(first).logIn("a", { isPersistent: false });
  expect([openTab(first).token.value, openTab().token.value]).toEqual(["a", ""]);
  openTab(first).logIn("b", { isPersistent: true });
  expect([openTab(first).token.value, openTab().token.value]).toEqual(["b", "b"]);
  openTab(first).logOut();
  expect([openTab(first).token.value, openTab().token.value]).toEqual(["", ""]);
});

test("without storage, a login lasts as long as the page", () => {
  const refuse = (): never => {
    throw new DOMException("denied", "SecurityError");
  };
  const keeper = new TokenStore({ tab: refuse, browser: refuse });
  keeper.logIn("a", { isPersistent: true });
  expect(keeper.token.value).toBe("a");
  keeper.logOut();
  expect(keeper.token.value).toBe("");
});
