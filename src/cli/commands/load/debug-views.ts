/** The load reports that `debug` captures at each interval. */
import { problemOf } from "../../../client/http/problem.ts";
import { groupings, type LoadSelector } from "../../../client/load/load.ts";
import { ProconsulError } from "../../../lib/errors.ts";
import { fetchLoad, isUnsupported, type LoadDeps } from "./fetch.ts";

export interface LoadView extends LoadSelector {
  readonly file: string;
}

const views: readonly LoadView[] = [
  { file: "load-agent.json", isLocal: true, by: groupings, limit: 500 },
  { file: "load-servers.json", isLocal: false, by: groupings, limit: 500 },
];

/**
 * Returns the views that the agent serves to this token, or that fail for a reason that may pass. Warns of a denied
 * one, and of an unsupported one only if the user named the target.
 */
export async function probeLoadViews(
  deps: LoadDeps,
  { isNamed, warn }: { readonly isNamed: boolean; readonly warn: (line: string) => void },
): Promise<readonly LoadView[]> {
  const usable = new Set(views);
  for (const view of views) {
    try {
      await fetchLoad(deps, { ...view, limit: 1 });
    } catch (error) {
      if (!(error instanceof ProconsulError)) throw error;
      const isDenied = problemOf(error)?.kind === "denied";
      if (!isDenied && !isUnsupported(error)) continue;
      usable.delete(view);
      const reason = isDenied ? error.message : "It requires Proconsul.";
      if (isDenied || isNamed) warn(`[WARN] Unable to capture ${view.file}. ${reason}`);
    }
  }
  return [...usable];
}
