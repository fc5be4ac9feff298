/** Poll intervals: initial, maximum, and maximum after a slow response. */
const pollMs = { first: 25, most: 250, rest: 1_000 } as const;
/** Long enough for a busy host: only a bug reaches this timeout. */
const defaultTimeoutMs = 120_000;

/**
 * Polls until `condition` returns neither `undefined` nor `false`, and returns that value. Errors count as "not yet".
 *
 * The interval backs off, more so after slow responses, to keep the load low.
 *
 * Throws after `timeoutMs` with `what`, the last error and the output of `explain`.
 */
export async function until<T>(
  what: string,
  condition: () => Promise<T | undefined | false> | T | undefined | false,
  {
    timeoutMs = defaultTimeoutMs,
    explain,
  }: { readonly timeoutMs?: number; readonly explain?: () => string } = {},
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  let last: unknown;
  let pauseMs: number = pollMs.first;

  for (;;) {
    const sentMs = performance.now();
    try {
      const value = await condition();
      if (value !== undefined && value !== false) return value;
      last = undefined;
    } catch (error) {
      last = error;
    }

    const tookMs = performance.now() - sentMs;
    if (performance.now() > deadline) {
      throw new Error(`waited ${timeoutMs} ms for ${what}; last: ${String(last)}\n${explain?.() ?? ""}`);
    }

    // Capped, since a response that took seconds was blocked and used no CPU.
    const restMs = Math.min(pollMs.rest, 3 * tookMs);
    await new Promise((tick) => setTimeout(tick, Math.max(pauseMs, restMs)));
    pauseMs = Math.min(pollMs.most, 1.25 * pauseMs);
  }
}
