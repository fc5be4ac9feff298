import { closeMenus } from "./menus.ts";

/** Installs the listeners for Escape, for a click or the focus outside a menu, and for a link inside it. */
export function watchMenus(page: Document): void {
  page.addEventListener("pointerdown", ({ target }) => closeMenus(page, target));
  page.addEventListener("focusin", ({ target }) => closeMenus(page, target));
  page.addEventListener("click", ({ target }) => {
    if (target instanceof Element && target.closest("details.menu a") !== null) closeMenus(page);
  });
  const onKey = (event: KeyboardEvent): void => {
    const summary = page.querySelector<HTMLElement>("details.menu[open] > summary");
    // A dialog that a menu has opened takes Escape first.
    if (event.key !== "Escape" || summary === null || page.querySelector("dialog[open]") !== null) return;
    // Keeps the page's own Escape shortcut from also running.
    event.preventDefault();
    closeMenus(page);
    summary.focus();
  };
  page.addEventListener("keydown", onKey, { capture: true });
}
