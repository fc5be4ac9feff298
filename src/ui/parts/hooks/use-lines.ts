/** Streams lines from the agent while the component is mounted. */
import { useEffect, useRef, useState } from "preact/hooks";
import { emptyTail, extendTail, type LineTail } from "../../model/line-tail.ts";
import { useStream } from "./use-stream.ts";
import { problemOf, type Problem } from "../../../client/http/problem.ts";

/** Minimum interval between renders. */
const gatherMs = 250;
/** Reopens the stream when `key` changes. While `isPaused`, lines are buffered but not shown. */
export function useLines(
  open: (signal: AbortSignal) => Promise<AsyncIterable<string>>,
  options: { readonly key: string; readonly countMax: number; readonly isPaused: boolean },
): LineTail & { readonly problem: Problem | undefined } {
  const { key, countMax, isPaused } = options;
  const [tail, setTail] = useState(emptyTail);
  const [problem, setProblem] = useState<Problem>();
  const gathered = useRef<LineTail>(emptyTail);
  useStream(key, async (signal) => {
    gathered.current = emptyTail;
    const lines = await open(signal).catch((error: unknown) => {
      if (!signal.aborted) setProblem(problemOf(error));
      throw error;
    });
    setProblem(undefined);
    for await (const line of lines) gathered.current = extendTail(gathered.current, [line], countMax);
  });
  useEffect(() => {
    if (isPaused) return undefined;
    const timer = setInterval(() => setTail(gathered.current), gatherMs);
    return () => clearInterval(timer);
  }, [isPaused]);
  return { ...tail, problem };
}
