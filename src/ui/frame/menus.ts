/** Closes every `<details class="menu">` as users expect of a menu. */

/** Closes the open menus, except those that contain `kept`. */
export function closeMenus(page: Document, cached?: EventTarget | null): void {
  for (const menu of page.querySelectorAll<HTMLDetailsElement>("details.menu[open]")) {
    if (!(cached instanceof Node && menu.contains(cached))) menu.open = false;
  }
}
