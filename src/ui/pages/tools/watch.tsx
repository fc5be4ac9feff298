/** Watches any GET endpoint and shows each change as a diff. */
import { diffLines } from "diff";
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { problemOf } from "../../../client/http/problem.ts";
import { anyValue } from "../../../client/json/reader.ts";
import { read } from "../../../client/http/indexed-read.ts";
import { parseReadTarget } from "../../../client/http/typed-request.ts";
import { watch } from "../../../client/watch/watch.ts";
import { apiHref } from "../../../client/http/route.ts";
import { webClock } from "../../data/web-clock.ts";
import { curlCommand } from "../../model/commands.ts";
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
  },
  zh: {
    watch: "API 监视",
    path: "API 路径",
    start: "监视",
    what: "先显示完整结果，之后每次变化显示删除和新增的行。",
    notPath: "API 路径以 /v1/ 开头。",
  },
});

const example = apiHref("GET /v1/health/state/{state}", { state: "critical" });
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
  const request = parseReadTarget(path);

  useStream(path, async (signal) => {
    if (request === undefined) return;
    let before = "";
    const polling = watch((options) => read(live.agent, request, { ...options, to: anyValue }), {
      clock: webClock,
      signal,
    });

    try {
      for await (const event of polling) {
        if (event.kind !== "value") continue;
        setError(undefined);
        const response = `${JSON.stringify(event.reading.value, null, 2)}\n`;
        const time = new Date().toLocaleTimeString(languageTags[language.peek()]);
        const head = `${time}  X-Consul-Index: ${event.reading.index}`;
        const change = differences(before, response);
        before = response;
        setLines((known) => numbered(known, [{ text: head, kind: "head" }, ...change]));
      }
    } catch (failure) {
      setError(failure);
    }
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
