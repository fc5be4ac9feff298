/** Watches any GET endpoint and shows each change as a diff. */
import { diffLines } from "diff";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { StatusError } from "../../../client/http/errors.ts";
import { problemOf } from "../../../client/http/problem.ts";
import {
  readJson,
  readQuery,
  readRequest,
  readText,
  type HttpClient,
  type Reading,
  type ReadOptions,
} from "../../../client/http/http-client.ts";
import { readWithHeaders, type ReadTarget } from "../../../client/http/indexed-read.ts";
import { parseReadTarget } from "../../../client/http/typed-request.ts";
import { watch } from "../../../client/watch/watch.ts";
import { apiHref, apiRoute } from "../../../client/http/route.ts";
import { webClock } from "../../data/web-clock.ts";
import { curlCommand } from "../../model/commands.ts";
import { formatJson } from "../../model/kv/format-json.ts";
import {
  valuesInRows,
  versionsInRows,
  WatchedValues,
  type ListVersions,
  type ShownValue,
} from "../../model/kv/watched-values.ts";
import { CopyCommands } from "../../parts/copy.tsx";
import { LineBox, type BoxLine } from "../../parts/line-box.tsx";
import { ProblemPanel } from "../../parts/loaded.tsx";
import { PageTitle } from "../../parts/page-title.tsx";
import { useStream } from "../../parts/hooks/use-stream.ts";
import { useText, useUi } from "../../parts/ui.ts";
import { useTarget } from "../../parts/hooks/use-target.ts";
import { languageTags, messages } from "../../text/language.ts";

const text = messages({
  en: {
    watch: "API watch",
    path: "API path",
    start: "Watch",
    what: "Shows the full response first, then each change as a diff.",
    notPath: "The path must start with /v1/.",
    withdrawn: "(earlier value removed)",
  },
  zh: {
    watch: "API 监视",
    path: "API 路径",
    start: "监视",
    what: "先显示完整结果，之后每次变化显示删除和新增的行。",
    notPath: "API 路径以 /v1/ 开头。",
    withdrawn: "（旧值已移除）",
  },
});

const example = apiHref("GET /v1/health/state/{state}", { state: "critical" });
const keysPath = apiHref("GET /v1/kv/{key}", { key: "" });
/** Maximum lines retained. */
const retainedMax = 3_000;
/** Context lines around a change. */
const aroundCount = 2;

/** Keeps the watched path in the URL. */
export function Page(): JSX.Element {
  const target = { ...useTarget(), datacenter: "" };
  const words = useText(text);
  const { router } = useUi();
  const path = router.query.value.get("path") ?? "";
  const [typed, setTyped] = useState(path === "" ? example : path);

  return (
    <>
      <PageTitle title={words.watch}>
        <span class="gap" />
        {path === "" ? null : <CopyCommands commands={{ curl: curlCommand(target, path) }} />}
      </PageTitle>
      <form
        class="toolbar"
        onSubmit={(event) => {
          event.preventDefault();
          router.setQuery({ path: typed.trim() });
        }}
      >
        <input
          class="wide mono"
          aria-label={words.path}
          value={typed}
          spellcheck={false}
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
        <button type="submit" class="main">
          {words.start}
        </button>
      </form>
      {path === "" ? <p class="panel">{words.what}</p> : <Changes key={path} path={path} />}
    </>
  );
}

function Changes({ path }: { readonly path: string }): JSX.Element {
  const words = useText(text);
  const { live, language } = useUi();
  const [lines, setLines] = useState<readonly BoxLine[]>([]);
  const [error, setError] = useState<unknown>();
  const [values] = useState(() => new WatchedValues());
  const request = parseReadTarget(path);

  useStream(path, async (signal) => {
    if (request === undefined) return;
    let before = "";
    const polling = watch((options) => readResponse(live.agent, request, options), {
      clock: webClock,
      signal,
    });

    try {
      for await (const event of polling) {
        if (event.kind !== "value") continue;
        setError(undefined);
        const { text: response } = event.reading.value;
        const time = new Date().toLocaleTimeString(languageTags[language.peek()]);
        const head = `${time}  X-Consul-Index: ${event.reading.index}`;
        const change = differences(before, response);
        before = response;
        values.show(valuesIn(request, event.reading));
        setLines((known) => numbered(known, [{ text: head, kind: "head" }, ...change]));
      }
    } catch (failure) {
      // The key was deleted, or the token may no longer read it.
      values.show([]);
      setError(failure);
    }
  });

  // A purge wakes no read of a key, so the history is polled.
  useStream(path, async (signal) => {
    if (request === undefined) return;
    const gone = await values.withdrawn(versionLister(live.agent, request, signal));
    if (gone.size === 0) return;
    const withdraw = (line: BoxLine): BoxLine =>
      gone.has(line.text.slice(2).trim()) ? { ...line, text: line.text.slice(0, 2) + words.withdrawn } : line;
    setLines((known) => known.map(withdraw));
  });

  if (request === undefined) return <p class="panel">{words.notPath}</p>;
  const problem = problemOf(error);
  return (
    <>
      {problem === undefined ? null : <ProblemPanel problem={problem} />}
      <LineBox label={words.watch} lines={lines} />
    </>
  );
}

interface WatchedResponse {
  /** Ends with a line break. */
  readonly text: string;
  /** Undefined unless the response is JSON. A value read with `?raw` is text, whatever it contains. */
  readonly json?: unknown;
}

async function readResponse(
  agent: HttpClient,
  target: ReadTarget,
  options: ReadOptions,
): Promise<Reading<WatchedResponse>> {
  const query = { ...target.query, ...readQuery(options) };
  const reply = await agent.request({ ...target, query, ...readRequest(options) });
  // Index 0 would make the next blocking query return at once.
  const index = reply.indexText === "0" ? "1" : (reply.indexText ?? "0");
  if (reply.header("content-type")?.startsWith("text/plain") === true) {
    const raw = await readText(reply.body);
    return { value: { text: (formatJson(raw) ?? raw).replace(/\n?$/u, "\n") }, index };
  }
  const json = await readJson(reply.body);
  return { value: { text: `${JSON.stringify(json, null, 2)}\n`, json }, index };
}

function valuesIn(
  { path, query }: ReadTarget,
  { value, index }: Reading<WatchedResponse>,
): readonly ShownValue[] {
  if (!path.startsWith(keysPath)) return [];
  if (value.json !== undefined) return valuesInRows(value.json);
  const lines = value.text.split("\n").map((line) => line.trim());
  return [
    { key: path.slice(keysPath.length), namespace: "", version: Number(query?.version ?? index), lines },
  ];
}

/**
 * Reads histories in the datacenter and namespace that the watched path names. Importing `kvVersions` would split the
 * bundle of the Key/Value page, which then exceeds its size limit.
 */
function versionLister(agent: HttpClient, { query }: ReadTarget, signal: AbortSignal): ListVersions {
  return async ({ key, namespace }) => {
    const ns = namespace === "" ? (query?.ns ?? agent.namespace) : namespace;
    const request = {
      ...apiRoute("GET /v1/kv/{key}", { key }),
      query: { versions: "", dc: query?.dc ?? agent.datacenter, ns },
    };
    try {
      const { value } = await readWithHeaders(agent, request, {
        signal,
        to: (rows, reply) => {
          const recording = reply.header("x-proconsul-history");
          return recording === "on" || recording === "changes" ? versionsInRows(rows) : "none";
        },
      });
      return value;
    } catch (error) {
      if (error instanceof StatusError && error.status === 404) return [];
      if (problemOf(error) === undefined) throw error;
      return problemOf(error)?.kind === "absent" ? "none" : "unknown";
    }
  };
}

type Line = Pick<BoxLine, "text" | "kind">;

function numbered(known: readonly BoxLine[], more: readonly Line[]): readonly BoxLine[] {
  const next = (known.at(-1)?.id ?? 0) + 1;
  return [...known, ...more.map((line, at) => ({ ...line, id: next + at }))].slice(-retainedMax);
}

function differences(before: string, after: string): readonly Line[] {
  const parts = diffLines(before, after);
  return parts.flatMap(({ value, added, removed }) => {
    const rows = value.replace(/\n$/u, "").split("\n");
    if (added) return rows.map((row) => ({ text: `+ ${row}`, kind: before === "" ? "new" : "added" }));
    if (removed) return rows.map((row) => ({ text: `- ${row}`, kind: "removed" }));
    return around(rows).map((row) => ({ text: `  ${row}`, kind: "same" }));
  });
}

function around(rows: readonly string[]): readonly string[] {
  if (rows.length <= 2 * aroundCount + 1) return rows;
  return [...rows.slice(0, aroundCount), "…", ...rows.slice(-aroundCount)];
}
