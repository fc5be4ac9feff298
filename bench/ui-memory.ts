/** Memory usage of the services page under continuous service changes. */
import type { Browser, CDPSession, Page } from "playwright-core";

/** Memory after a forced garbage collection. */
export interface MemoryPoint {
  readonly changeCount: number;
  readonly heapMb: number;
  /** DOM nodes, attached or detached. */
  readonly nodeCount: number;
  readonly listenerCount: number;
  /** Heap of the shared worker that holds the stream for all tabs. */
  readonly workerMb: number;
}

export interface ChangeOptions {
  readonly count: number;
  /** Up to 20 per second the page renders every change; above that it renders four times a second. */
  readonly perSecond: number;
  /** Applies change number `at`. */
  readonly change: (at: number) => Promise<void>;
}

const atOnceMax = 16;
/** Number of samples, not counting the one before the first change. */
const pointCount = 6;
/** Time for the page to finish rendering the last changes. */
const restMs = 2_000;

/** Applies changes at a fixed rate (or as fast as the agent accepts them) and samples memory meanwhile. */
export async function memoryWhileChanging(
  browser: Browser,
  page: Page,
  { count, perSecond, change }: ChangeOptions,
): Promise<readonly MemoryPoint[]> {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable");
  const worker = await openWorker(browser);
  const points: MemoryPoint[] = [];
  const measure = async (changeCount: number): Promise<void> => {
    await Bun.sleep(restMs);
    const point = { changeCount, ...(await memoryOf(session)), workerMb: await worker.heapMb() };
    points.push(point);
    console.error(JSON.stringify(point));
  };
  await measure(0);
  const pointEvery = Math.ceil(count / pointCount);
  for (let done = 0; done < count; done += pointEvery) {
    await changeEvenly(done, Math.min(count, done + pointEvery), { perSecond, change });
    await measure(Math.min(count, done + pointEvery));
  }
  return points;
}

/** Applies the changes that are due, several concurrently when behind schedule. */
async function changeEvenly(
  from: number,
  to: number,
  { perSecond, change }: Omit<ChangeOptions, "count">,
): Promise<void> {
  const startMs = performance.now();
  for (let at = from; at < to;) {
    const dueAt = from + Math.ceil(((performance.now() - startMs) * perSecond) / 1_000);
    const next = Math.min(to, at + atOnceMax, dueAt);
    if (next > at) await Promise.all(Array.from({ length: next - at }, (_, one) => change(at + one)));
    else await Bun.sleep(1_000 / perSecond);
    at = Math.max(at, next);
  }
}

async function memoryOf(
  session: CDPSession,
): Promise<Pick<MemoryPoint, "heapMb" | "nodeCount" | "listenerCount">> {
  // Collects twice: objects freed by the first pass may hold DOM nodes that only the second frees.
  await session.send("HeapProfiler.collectGarbage");
  await session.send("HeapProfiler.collectGarbage");
  const { metrics } = await session.send("Performance.getMetrics");
  const value = (name: string): number => metrics.find((one) => one.name === name)?.value ?? Number.NaN;
  return {
    heapMb: value("JSHeapUsedSize") / 1e6,
    nodeCount: value("Nodes"),
    listenerCount: value("JSEventListeners"),
  };
}

interface WorkerMemory {
  heapMb(): Promise<number>;
}

/** Attaches to the shared worker. It belongs to no page, so CDP messages go through the browser session. */
async function openWorker(browser: Browser): Promise<WorkerMemory> {
  const session = await browser.newBrowserCDPSession();
  const { targetInfos } = await session.send("Target.getTargets");
  const worker = targetInfos.find(({ type }) => type === "shared_worker");
  if (worker === undefined) return { heapMb: () => Promise.resolve(Number.NaN) };
  const { sessionId } = await session.send("Target.attachToTarget", {
    targetId: worker.targetId,
    flatten: false,
  });
  let lastId = 0;
  const send = async (method: string): Promise<{ readonly result: { readonly usedSize?: number } }> => {
    lastId += 1;
    const id = lastId;
    const response = new Promise<{ readonly result: { readonly usedSize?: number } }>((resolve) => {
      const consume = ({ message }: { readonly message: string }): void => {
        const reply = JSON.parse(message) as { readonly id?: number; readonly result: object };
        if (reply.id !== id) return;
        session.off("Target.receivedMessageFromTarget", consume);
        resolve(reply);
      };
      session.on("Target.receivedMessageFromTarget", consume);
    });
    await session.send("Target.sendMessageToTarget", { sessionId, message: JSON.stringify({ id, method }) });
    return response;
  };
  return {
    heapMb: async () => {
      await send("HeapProfiler.collectGarbage");
      return ((await send("Runtime.getHeapUsage")).result.usedSize ?? Number.NaN) / 1e6;
    },
  };
}
