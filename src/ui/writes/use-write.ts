/** Runs a writer. Every write of the UI passes through here. */
import { useEffect, useRef, useState } from "preact/hooks";
import { problemOf } from "../../client/http/problem.ts";
import { useServerErrorText } from "../parts/rows/use-disabled-reason.ts";
import { useText, useUi, type Ui } from "../parts/ui.ts";
import { openScope, type PageScope, scopeKeyOf } from "./scope.ts";
import { text } from "./text.ts";
import { leavesOutcomeOpen, RefusedWrite, type Writer, type WriteAgent } from "./writer.ts";
import { hasCode } from "../../domain/errors/match.ts";
import { aclNotFound } from "../../domain/errors/codes.ts";

/** Writes one target. Rejects like the writer. */
export type Perform = <Target, Input, Result>(
  writer: Writer<Target, Input, Result>,
  target: Target,
  input: Input,
) => Promise<Result>;

export interface WriteRunner {
  readonly isBusy: boolean;
  /** Message of the last run's failure; "" if none. */
  readonly error: string;
  /** True if a write since the last success had an unknown outcome, so that a repetition may meet its effect. */
  readonly mayBeApplied: boolean;
  /**
   * Runs the steps of one click, unless those of another still run. Resolves to true if they succeeded; a failure
   * becomes `error`. The signal aborts when the component unmounts.
   */
  readonly run: (steps: (perform: Perform, signal: AbortSignal) => Promise<unknown>) => Promise<boolean>;
  readonly clearError: () => void;
}

/** With `errors: "toast"`, a failure appears as a toast, for a button that has no place for `error`. */
export function useWrite({ errors }: { readonly errors?: "toast" } = {}): WriteRunner {
  const ui = useUi();
  const errorText = useErrorText();
  const [state, setState] = useState({ isBusy: false, error: "" });
  // State changes only with the next render, which a second click can precede.
  const isRunning = useRef(false);
  const mayBeApplied = useRef(false);
  const [mounted] = useState(() => new AbortController());
  useEffect(() => () => mounted.abort(), []);

  const run: WriteRunner["run"] = async (steps) => {
    if (isRunning.current) return false;
    isRunning.current = true;
    setState({ isBusy: true, error: "" });

    // Reads precede a write, so Cancel can still stop it.
    const dialog = ui.dialogs.current.peek();
    let hasSent = false;
    const onWrite = (): void => {
      if (dialog !== undefined && ui.dialogs.current.peek() !== dialog) throw new RefusedWrite("cancelled");
      hasSent = true;
    };

    let targetName = "";
    const agents = new Map<string, Promise<WriteAgent>>();
    const perform: Perform = async (writer, target, input) => {
      const identity = writer.identify(target);
      targetName = identity.name;
      const scopeKey = scopeKeyOf(identity);
      const agent = agents.get(scopeKey) ?? openScope(pageScopeOf(ui), identity, onWrite);
      agents.set(scopeKey, agent);
      return writer.write(await agent, target, input);
    };

    try {
      await steps(perform, mounted.signal);
      mayBeApplied.current = false;
      setState({ isBusy: false, error: "" });
      return true;
    } catch (thrown) {
      const isUnknown = hasSent && leavesOutcomeOpen(thrown);
      mayBeApplied.current ||= isUnknown;
      const error = errorText(thrown, { name: targetName, isUnknown, mayBeApplied: mayBeApplied.current });
      if (errors === "toast" || mounted.signal.aborted) ui.notices.fail(error);
      if (isUnknownToken(thrown)) ui.isLoginShown.value = true;
      setState({ isBusy: false, error });
      return false;
    } finally {
      isRunning.current = false;
      ui.live.refreshPolled();
    }
  };

  return {
    ...state,
    mayBeApplied: mayBeApplied.current,
    run,
    clearError: () => setState({ isBusy: isRunning.current, error: "" }),
  };
}

/** A secondary datacenter may wrap the code in a message about its bootstrap. */
function isUnknownToken(error: unknown): boolean {
  const problem = problemOf(error);
  return problem?.kind === "denied" && hasCode(problem.text, aclNotFound);
}

function pageScopeOf({ access, config, router }: Ui): PageScope {
  return {
    address: location.origin,
    token: access.token.peek(),
    aclsEnabled: config.aclsEnabled,
    agentDatacenter: config.datacenter,
    datacenter: router.address.peek().datacenter,
    namespace: router.namespace,
  };
}

interface Failure extends Pick<WriteRunner, "mayBeApplied"> {
  readonly name: string;
  readonly isUnknown: boolean;
}

function useErrorText(): (error: unknown, failure: Failure) => string {
  const words = useText(text);
  const serverErrorText = useServerErrorText();
  return (error, { name, isUnknown, mayBeApplied }) => {
    if (error instanceof RefusedWrite) {
      const isConflict = error.reason === "changed" || error.reason === "taken";
      return words[isConflict && mayBeApplied ? "changedMeanwhile" : error.reason](name);
    }

    const problem = problemOf(error);
    if (problem === undefined) return error instanceof Error ? error.message : String(error);
    if (!isUnknown) return serverErrorText(error);
    return problem.kind === "silent"
      ? `${words.noResponse} ${words.unknown}`
      : `${words.unknown} ${serverErrorText(error)}`;
  };
}
