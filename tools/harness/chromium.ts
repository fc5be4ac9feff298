/** Finds and starts the system's Chromium, with background networking disabled. */
import { existsSync } from "node:fs";
import { delimiter, join } from "node:path";
import { chromium, type Browser } from "playwright-core";

/** Executable names in order of preference. Headless shells come first, since they halve the cost of a page. */
const names = [
  "chromium-headless-shell",
  "chrome-headless-shell",
  "chromium",
  "chromium-browser",
  "google-chrome",
  "chrome",
];

/** Returns the executable from `CHROMIUM` or the PATH, or `undefined`. */
export function findChromium(): string | undefined {
  const chosen = process.env["CHROMIUM"] ?? "";
  if (chosen !== "") return chosen;
  const folders = (process.env["PATH"] ?? "").split(delimiter);
  return names.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

/** Starts a browser with optional extra switches. Close it with `await using`. */
export async function openChromium(switches: readonly string[] = []): Promise<Browser> {
  const program = findChromium();
  if (program === undefined) throw new Error("no Chromium on the PATH, nor in CHROMIUM");
  const args = [
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-gpu",
    "--disable-quic",
    "--disable-sync",
    // The headless shell has no back/forward cache without this.
    "--enable-bfcache",
    "--no-first-run",
    ...switches,
  ];
  // Chromium does not start as root with its sandbox.
  if (process.getuid?.() === 0) args.push("--no-sandbox");
  // Playwright turns off the back/forward cache, which users have.
  const ignoreDefaultArgs = ["--disable-back-forward-cache"];
  return chromium.launch({ executablePath: program, args, ignoreDefaultArgs, timeout: 120_000 });
}
