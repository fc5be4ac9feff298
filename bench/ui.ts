/**
 * Benchmarks the web UI in Chromium, next to the UI of `--peer` if given:
 *
 *     bun bench/ui.ts [--peer PROGRAM] [--changes N] [--rate N] [--only-changes]
 *
 * Memory is sampled during `--changes` service changes (default 1,000) at `--rate` per second (default 10).
 * `--only-changes` skips all other measurements.
 */
import { loadavg } from "node:os";
import { join } from "node:path";
import type { Browser, CDPSession, Page } from "playwright-core";
import { buildApp } from "../tools/build/app.ts";
import { openChromium } from "../tools/harness/chromium.ts";
import { startTarget, type Target } from "../tools/harness/measured-agent.ts";
import { memoryWhileChanging } from "./ui-memory.ts";
import { printHead, printRow } from "./support/table.ts";

const visitCount = 3;
const manyServices = 5_000;
const manyKeys = 100_000;
const keysAtOnce = 64;
const wheelSteps = 40;
const timeoutMs = 120_000;

interface Options {
  readonly peer: string | undefined;
  readonly changeCount: number;
  readonly changesPerSecond: number;
  readonly isOnlyChanges: boolean;
}

function parseOptions(argv: readonly string[]): Options {
  const value = (name: string): string | undefined => {
    const at = argv.indexOf(name);
    return at < 0 ? undefined : argv[at + 1];
  };
  return {
    peer: value("--peer"),
    changeCount: Number(value("--changes") ?? 1_000),
    changesPerSecond: Number(value("--rate") ?? 10),
    isOnlyChanges: argv.includes("--only-changes"),
  };
}

async function put(url: string, body: unknown): Promise<void> {
  const reply = await fetch(url, { method: "PUT", body: JSON.stringify(body) });
  if (!reply.ok) throw new Error(`${url} answered ${reply.status}: ${await reply.text()}`);
}

const serviceName = (at: number): string => `service-${String(at).padStart(5, "0")}`;

async function register(url: string, Service: string, Status = "passing"): Promise<void> {
  const Check = { CheckID: Service, Name: "health", ServiceID: Service, Status };
  const body = {
    Node: `node-${Service.slice(-1)}`,
    Address: "10.0.0.9",
    Service: { Service, Tags: ["v1"] },
    Check,
  };
  await put(`${url}/v1/catalog/register`, body);
}

/** Calls `act` for `from` up to `to`, 16 at a time. */
async function forEach(from: number, to: number, act: (at: number) => Promise<void>): Promise<void> {
  let next = from;
  const work = async (): Promise<void> => {
    while (next < to) {
      next += 1;
      await act(next - 1);
    }
  };
  await Promise.all(Array.from({ length: 16 }, work));
}

async function fillKeys(url: string): Promise<void> {
  await forEach(0, Math.ceil(manyKeys / keysAtOnce), async (part) => {
    const first = part * keysAtOnce;
    const count = Math.min(keysAtOnce, manyKeys - first);
    const sets = Array.from({ length: count }, (_, at) => ({
      KV: { Verb: "set", Key: `many/key-${String(first + at).padStart(6, "0")}`, Value: "eA==" },
    }));
    await put(`${url}/v1/txn`, sets);
  });
}

interface Visit {
  readonly page: Page;
  readonly session: CDPSession;
  /** Time from navigation until the text is visible. */
  readonly seenMs: number;
  /** Main thread CPU time until then. */
  readonly workMs: number;
  readonly paintMs: number;
  /** Bytes of UI assets, excluding API responses. */
  readonly bytes: number;
  readonly requestCount: number;
}

/**
 * Returns a script that resolves when `text` appears or disappears. It polls every frame and reports the page's text on
 * timeout.
 */
const watchFor = (
  text: string,
  isWanted = true,
): string => `globalThis.benchSeenMs = new Promise((seen, fail) => {
  const wanted = ${JSON.stringify(text)};
  const endMs = performance.now() + ${timeoutMs};
  const look = () => {
    const shown = document.body?.textContent ?? "";
    if (shown.includes(wanted) === ${isWanted}) seen(performance.now());
    else if (performance.now() < endMs) requestAnimationFrame(look);
    else fail(new Error("waited in vain for " + wanted + "; the page says: " + shown.slice(0, 500)));
  };
  look();
}), undefined`;

/** Opens `url` with an empty cache, and waits for `text`. */
async function visit(browser: Browser, url: string, text: string): Promise<Visit> {
  const context = await browser.newContext({ viewport: { width: 1280, height: 800 }, locale: "en-US" });
  context.setDefaultTimeout(timeoutMs);
  const page = await context.newPage();
  const session = await context.newCDPSession(page);
  await session.send("Network.enable");
  // Uses thread CPU time, which other load barely affects.
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const ourFiles = new Set<string>();
  let bytes = 0;
  session.on("Network.requestWillBeSent", ({ requestId, request }) => {
    if (request.url.startsWith("http") && !request.url.includes("/v1/")) ourFiles.add(requestId);
  });
  session.on("Network.loadingFinished", ({ requestId, encodedDataLength }) => {
    if (ourFiles.has(requestId)) bytes += encodedDataLength;
  });
  await page.addInitScript(watchFor(text));
  await page.goto(url);
  const seenMs = await page.evaluate<number>("globalThis.benchSeenMs");
  const workMs = (await metric(session, "TaskDuration")) * 1_000;
  const paintMs = await page.evaluate<number>(
    "performance.getEntriesByName('first-contentful-paint')[0]?.startTime ?? 0",
  );
  return { page, session, seenMs, workMs, paintMs, bytes, requestCount: ourFiles.size };
}

async function close({ page }: Visit): Promise<void> {
  await page.context().close();
}

/** Returns the fastest of several cold loads: noise only makes them slower. */
async function best(browser: Browser, url: string, text: string): Promise<Visit> {
  const visits: Visit[] = [];
  for (let turn = 0; turn < visitCount; turn += 1) {
    const one = await visit(browser, url, text);
    visits.push(one);
    await close(one);
  }
  return visits.reduce((quickest, one) => (one.seenMs < quickest.seenMs ? one : quickest));
}

async function metric(session: CDPSession, name: string): Promise<number> {
  const { metrics } = await session.send("Performance.getMetrics");
  return metrics.find((one) => one.name === name)?.value ?? Number.NaN;
}

/** Returns the heap size after a forced garbage collection. */
async function heapMb(session: CDPSession): Promise<number> {
  await session.send("HeapProfiler.collectGarbage");
  return (await metric(session, "JSHeapUsedSize")) / 1e6;
}

/** Returns main thread milliseconds per wheel step, best of three scrolls. */
async function scrollMs(visited: Visit): Promise<number> {
  const times: number[] = [];
  for (let time = 0; time < 3; time += 1) times.push(await scrollOnceMs(visited));
  return Math.min(...times);
}

async function scrollOnceMs({ page, session }: Visit): Promise<number> {
  await page.evaluate("scrollTo(0, 0)");
  await page.mouse.move(640, 500);
  const before = await metric(session, "TaskDuration");
  for (let step = 0; step < wheelSteps; step += 1) {
    await page.mouse.wheel(0, 300);
    await page.evaluate("new Promise((drawn) => requestAnimationFrame(() => drawn(undefined)))");
  }
  return (((await metric(session, "TaskDuration")) - before) * 1_000) / wheelSteps;
}

/** Measures the time from the last keystroke until the list is filtered. */
async function searchMs({ page }: Visit): Promise<number> {
  const wanted = serviceName(manyServices - 1);
  const field = page.locator("main input[type=search], main input[type=text], input[name=s]").first();
  await field.click();
  await field.pressSequentially(wanted.slice(0, -1));
  await page.evaluate(
    "addEventListener('keydown', () => { globalThis.benchKeyMs = performance.now() }, { capture: true, once: true })",
  );
  // This service matches until the last keystroke.
  await page.evaluate(watchFor(serviceName(manyServices - 2), false));
  await field.press(wanted.slice(-1));
  return page.evaluate<number>("globalThis.benchSeenMs.then((seenMs) => seenMs - globalThis.benchKeyMs)");
}

/** Measures the median time from the API response until the new service is visible. */
async function changeMs(url: string, { page }: Visit): Promise<number> {
  const delays: number[] = [];
  for (let turn = 0; turn < 5; turn += 1) {
    const name = `aa-new-${turn}`;
    await page.evaluate(watchFor(name));
    await register(url, name);
    const writtenMs = Date.now();
    const seenMs = await page.evaluate<number>(
      "globalThis.benchSeenMs.then((seenMs) => performance.timeOrigin + seenMs)",
    );
    delays.push(seenMs - writtenMs);
  }
  return delays.toSorted((one, other) => one - other)[2] ?? Number.NaN;
}

/** Toggles a service's health. Every tenth change registers a new service, and a later one deregisters it. */
async function changeService(url: string, at: number): Promise<void> {
  const turn = Math.floor(at / 10);
  if (at % 10 === 8) return register(url, `aa-short-${turn}`);
  if (at % 10 !== 9) {
    return register(url, serviceName(at % 300), Math.floor(at / 300) % 2 === 0 ? "critical" : "passing");
  }
  // The most recent registrations may still be in flight.
  const ServiceID = `aa-short-${turn - 2}`;
  await put(`${url}/v1/catalog/deregister`, { Node: `node-${ServiceID.slice(-1)}`, ServiceID });
}

type Figures = Readonly<Record<string, string>>;

async function measure(browser: Browser, target: Target, options: Options): Promise<Figures> {
  const { url } = target;
  const services = `${url}/ui/dc1/services`;
  const figures: Record<string, string> = {};
  const record = (name: string, value: number, digits = 0): void => {
    figures[name] = value.toFixed(digits);
    console.error(`${target.name}: ${name}: ${figures[name]}`);
  };
  const recordVisit = (name: string, { seenMs, workMs }: Visit): void => {
    record(`${name}, ms until the first can be read`, seenMs);
    record(`${name}, ms of work until then`, workMs);
  };
  const recordGrowth = async ({ page }: Visit): Promise<void> => {
    const { changeCount: count, changesPerSecond: perSecond } = options;
    const change = async (at: number): Promise<void> => changeService(url, at);
    const points = await memoryWhileChanging(browser, page, { count, perSecond, change });
    const [before, after] = [points[0], points.at(-1)];
    record(`${count} changes, MB more`, (after?.heapMb ?? Number.NaN) - (before?.heapMb ?? Number.NaN), 1);
  };
  await forEach(0, 300, async (at) => register(url, serviceName(at)));
  if (options.isOnlyChanges) {
    await recordGrowth(await visit(browser, services, serviceName(0)));
    return figures;
  }
  const first = await best(browser, services, serviceName(0));
  record("first load, kB on the wire", first.bytes / 1_000);
  record("first load, requests", first.requestCount);
  record("first content, ms", first.paintMs);
  recordVisit("300 services", first);
  const open = await visit(browser, services, serviceName(0));
  record("a new service, ms until it can be read", await changeMs(url, open));
  await recordGrowth(open);
  await close(open);
  // Registers all again: the changes left some critical, and those sort first.
  await forEach(0, manyServices, async (at) => register(url, serviceName(at)));
  recordVisit("5,000 services", await best(browser, services, serviceName(0)));
  const long = await visit(browser, services, serviceName(0));
  record("scrolling them, ms of work a turn of the wheel", await scrollMs(long), 1);
  record(
    "scrolling them, elements",
    await long.page.evaluate<number>("document.querySelectorAll('*').length"),
  );
  await long.page.evaluate("scrollTo(0, 0)");
  record("searching them, ms from key to result", await searchMs(long));
  await close(long);
  await fillKeys(url);
  const folder = `${url}/ui/dc1/kv/many/`;
  recordVisit("100,000 keys", await best(browser, folder, "key-000000"));
  const keys = await visit(browser, folder, "key-000000");
  record("100,000 keys, MB of memory", await heapMb(keys.session), 1);
  await close(keys);
  return figures;
}

const options = parseOptions(process.argv.slice(2));
const root = join(import.meta.dirname, "..");
// Builds first: run from source, the agent compresses its assets less and rebuilds them when they change.
await buildApp({ root, entry: join(root, "src/main.ts"), folder: join(root, "dist/app") });
const programs = [
  ["Proconsul", join(root, "bin/proconsul")],
  ...(options.peer === undefined ? [] : [["peer", options.peer]]),
] as const;
const results: Figures[] = [];
for (const [name = "", program = ""] of programs) {
  const target = await startTarget(name, program, { extra: ["-ui"] });
  try {
    await using browser = await openChromium();
    results.push(await measure(browser, target, options));
  } finally {
    await target.stop();
  }
}
printHead(["", ...programs.map(([name]) => name)]);
for (const name of Object.keys(results[0] ?? {})) {
  printRow([name, ...results.map((figures) => figures[name] ?? "")]);
}
console.log(`load average: ${loadavg()[0]?.toFixed(0)}`);
