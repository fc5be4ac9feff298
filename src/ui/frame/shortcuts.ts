/**
 * Keyboard shortcuts. An element declares its own with `data-keys="e"` or `data-keys="g s"`, and the shortcut clicks
 * it. The help dialog lists the shortcuts found in the DOM.
 */

const followMs = 1_200;
/** Time that a shortcut waits for its disabled target to become enabled. */
const timeoutMs = 1_000;
export const singleKeysOffKey = "proconsul-letters-off";

/** Reports if single-key shortcuts are enabled. Ctrl shortcuts always are. */
export function singleKeysEnabled(): boolean {
  return localStorage.getItem(singleKeysOffKey) === null;
}

/** Installs the keydown listener on `page`. */
export function openShortcuts(page: Document): void {
  let before = "";
  let beforeMs = 0;
  page.addEventListener("keydown", (event) => {
    if (event.defaultPrevented || event.altKey || event.isComposing) return;
    const isCommand = event.ctrlKey || event.metaKey;
    if (!isCommand && (isWriting(event.target) || !singleKeysEnabled())) return;
    const key = (isCommand ? "ctrl+" : "") + event.key.toLowerCase();
    const sequence = event.timeStamp - beforeMs < followMs ? `${before} ${key}` : key;
    [before, beforeMs] = [key, event.timeStamp];
    const target = pressable(page, sequence) ?? pressable(page, key);
    if (target === undefined) return key === "j" || key === "k" ? focusList(page) : undefined;
    event.preventDefault();
    before = "";
    press(target, performance.now() + timeoutMs);
  });
}

/** Moves the focus into the page's list, whose rows then handle `J` and `K` themselves. */
function focusList(page: Document): void {
  if (page.querySelector("dialog[open]") !== null) return;
  page.querySelector<HTMLElement>('main .row-link:not([tabindex="-1"]), main .tree [tabindex="0"]')?.focus();
}

/**
 * Activates `target`, waiting until it is enabled: Ctrl S right after typing can precede the render that enables Save.
 */
function press(target: HTMLElement, untilMs: number): void {
  if (target instanceof HTMLInputElement) return target.focus();
  if (!target.matches(":disabled")) return target.click();
  if (performance.now() < untilMs) requestAnimationFrame(() => press(target, untilMs));
}

function isWriting(target: EventTarget | null): boolean {
  if (!(target instanceof HTMLElement)) return false;
  return target.isContentEditable || target.matches("input, textarea, select, [data-own-keys]");
}

/** Finds the last element with these keys. An open dialog hides the elements behind it. */
function pressable(page: Document, keys: string): HTMLElement | undefined {
  const dialog = page.querySelector("dialog[open]");
  return [...(dialog ?? page).querySelectorAll<HTMLElement>("[data-keys]")].findLast(
    (element) => element.dataset["keys"] === keys,
  );
}
