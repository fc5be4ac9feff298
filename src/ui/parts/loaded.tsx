/** Loading, not-found, permission-denied and stale states of a source. */
import type { ComponentChildren, JSX } from "preact";
import { useEffect, useLayoutEffect, useState } from "preact/hooks";
import { problemOf, type Problem } from "../../client/http/problem.ts";
import type { Live, Need } from "../data/live.ts";
import { messages, type Language } from "../text/language.ts";
import { MissingRule } from "./missing-rule.tsx";
import { useText, useUi } from "./ui.ts";
import { isTokenRejection } from "../data/token.ts";
import { cleanServerMessage } from "../text/server-message.ts";
import { parseMissingPermission } from "../../domain/errors/match.ts";
import { Age } from "./age.tsx";
import { Absent, ShownSource, text as absentText } from "./absent.tsx";

const text = messages({
  en: {
    loading: "Loading",
    silent: "The agent is not responding.",
    silentWhy: "Check that the agent is running and reachable.",
    leaderless: "No cluster leader.",
    leaderlessWhy: "Start the unreachable servers. Reads return stale data; writes are unavailable.",
    denied: "This token may not read this.",
    deniedAct: "This token is not authorized for this action.",
    unknownToken: "Your ACL token was not found.",
    unknownTokenWhy: "It has expired or was deleted. Log in with another token.",
    absent: "This agent does not support this feature.",
    missing: "Not found.",
    filtered: "Some results are hidden by ACLs.",
    refused: (status: number) => `The request failed (HTTP ${status}).`,
    stopped: "This data is out of date.",
    lastUpdate: "Last update:",
    logIn: "Log in with a token",
  },
  zh: {
    loading: "加载中",
    silent: "Agent 没有响应。",
    silentWhy: "请确认 Agent 正在运行且地址正确。",
    leaderless: "集群没有 Leader。",
    leaderlessWhy: "请启动不可达的服务器。读取返回旧数据，暂时无法写入。",
    denied: "此令牌无权读取。",
    deniedAct: "此令牌无权执行此操作。",
    unknownToken: "未找到您的 ACL 令牌。",
    unknownTokenWhy: "它已到期或已被删除。请用其他令牌登录。",
    absent: "此 Agent 不支持该功能。",
    missing: "未找到。",
    filtered: "部分结果因 ACL 被隐藏。",
    refused: (status: number) => `请求失败（HTTP ${status}）。`,
    stopped: "此数据已过时。",
    lastUpdate: "上次更新：",
    logIn: "使用令牌登录",
  },
});

/** Delay before the skeleton appears, to avoid flicker. */
const skeletonDelayMs = 200;

interface LoadedProps<T> {
  readonly live: Live<T>;
  /** Not-found message. It replaces the value of a resource that is deleted. */
  readonly missing?: ComponentChildren;
  /** Keeps such a value below the message instead, since its form may hold a draft. */
  readonly keepsDeleted?: boolean;
  readonly children: (value: T) => ComponentChildren;
}

/** Renders `children` with the value, or the loading or error state until there is one. */
export function Loaded<T>(props: LoadedProps<T>): JSX.Element {
  return (
    <ShownSource.Provider value={props.live}>
      <ValueOrState {...props} />
    </ShownSource.Provider>
  );
}

function ValueOrState<T>({ live, missing, keepsDeleted = false, children }: LoadedProps<T>): JSX.Element {
  const value = live.value.value;
  const { needs = [] } = live;
  const { problem, isLive, isFiltered, asOfMs } = live.freshness.value;
  const shared = useUi().live.connection.value.problem;
  useExplained(problem);

  const notFound = problem?.kind === "missing" && missing !== undefined && (
    <Absent isObject needs={needs.filter(({ Segment }) => Segment !== undefined)}>
      {missing}
    </Absent>
  );
  if (notFound && (value === undefined || !keepsDeleted)) return <div class="panel">{notFound}</div>;
  if (value === undefined) {
    return problem === undefined ? <Waiting /> : <ProblemPanel problem={problem} needs={needs} />;
  }

  // The frame reports the problems of the connection.
  const hasStopped = problem !== undefined && problem.kind !== "missing" && shared === undefined;
  return (
    <div class={hasStopped ? "is-old is-stopped" : isLive ? "" : "is-old"}>
      {notFound && (
        <div class="banner" role="status">
          {notFound}
        </div>
      )}
      {hasStopped ? <Stopped problem={problem} asOfMs={asOfMs} /> : null}
      {isFiltered ? <Filtered needs={needs} /> : null}
      {children(value)}
    </div>
  );
}

/** Keeps the frame from reporting a problem that the caller shows. */
export function useExplained(problem: Problem | undefined): void {
  const { explainedProblems: all } = useUi();
  useLayoutEffect(() => {
    if (problem === undefined) return undefined;
    all.value = [...all.peek(), problem];
    return () => void (all.value = all.peek().filter((one) => one !== problem));
  }, [problem]);
}

/** Explains why the value below is not updated. */
function Stopped({
  problem,
  asOfMs,
}: {
  readonly problem: Problem;
  readonly asOfMs: number | undefined;
}): JSX.Element {
  const words = useText(text);
  return (
    <p class="page-alert">
      <strong role="alert">{words.stopped}</strong> {sentences(problem, words)[0]} {words.lastUpdate}{" "}
      <Age at={asOfMs} />
    </p>
  );
}

/** Warns that ACLs filtered the results, so that a short list is not taken as complete. */
function Filtered({ needs }: { readonly needs: readonly Need[] }): JSX.Element {
  return (
    <p class="filtered">
      {useText(text).filtered} <Requires needs={needs} />
    </p>
  );
}

function Requires({ needs }: { readonly needs: readonly Need[] }): JSX.Element {
  const { requires } = useText(absentText);
  return <>{needs.length === 0 ? "" : requires(needs.map(({ Resource }) => Resource))}</>;
}

/** Loading skeleton, shown after a short delay. */
function Waiting(): JSX.Element {
  const words = useText(text);
  const [isLate, setLate] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setLate(true), skeletonDelayMs);
    return () => clearTimeout(timer);
  }, []);
  return (
    <div class="waiting" aria-busy="true">
      {isLate ? (
        <>
          <p role="status">{words.loading}</p>
          {[0, 1, 2, 3, 4, 5].map((line) => (
            <div key={line} class="waiting-line" />
          ))}
        </>
      ) : null}
    </div>
  );
}

/** Returns a formatter for request errors. It rethrows unexpected errors. */
export function useProblemText(): (error: unknown) => string {
  const words = useText(text);
  return (error) => {
    const problem = problemOf(error);
    if (problem === undefined) throw error;
    const [title, why] = sentences(problem, { ...words, denied: words.deniedAct });
    return why === "" ? title : `${title} ${why}`;
  };
}

const statesByProblem = {
  missing: "absent",
  absent: "absent",
  denied: "hidden",
  silent: "unknown",
  leaderless: "unknown",
  refused: "unknown",
} as const;

/** Shows a request error with advice. `needs` completes a denial that names no permission. */
export function ProblemPanel({
  problem,
  needs = [],
}: {
  readonly problem: Problem;
  readonly needs?: readonly Need[];
}): JSX.Element {
  const words = useText(text);
  const { unknown } = useText(absentText);
  const { access, isLoginShown } = useUi();
  const [title, why] = sentences(problem, words);
  const state = statesByProblem[isTokenRejection(problem) ? "refused" : problem.kind];
  return (
    <div class="panel" role="alert" data-state={state}>
      <p class="panel-title">{title}</p>
      {why === "" ? null : <p>{cleanServerMessage(why)}</p>}
      {state === "unknown" ? <p>{unknown}</p> : null}
      {state === "hidden" && parseMissingPermission(why) === undefined ? (
        <p>
          <Requires needs={needs} />
        </p>
      ) : null}
      <MissingRule text={why} needs={state === "hidden" ? needs : []} />
      {problem.kind === "denied" && access.token.value === "" ? (
        <p>
          <button type="button" onClick={() => void (isLoginShown.value = true)}>
            {words.logIn}
          </button>
        </p>
      ) : null}
    </div>
  );
}

function sentences(problem: Problem, words: (typeof text)[Language]): readonly [title: string, why: string] {
  switch (problem.kind) {
    case "silent":
      return [words.silent, words.silentWhy];
    case "leaderless":
      return [words.leaderless, words.leaderlessWhy];
    case "denied":
      return isTokenRejection(problem)
        ? [words.unknownToken, words.unknownTokenWhy]
        : [words.denied, problem.text];
    case "absent":
      return [words.absent, problem.text];
    case "missing":
      return [words.missing, ""];
    case "refused":
      return [words.refused(problem.status), problem.text];
  }
}
