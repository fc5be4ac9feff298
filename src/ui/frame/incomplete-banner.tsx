/** Banner for failed reads that the page does not explain, so that missing rows are not taken for the truth. */
import type { JSX } from "preact";
import { Icon } from "../parts/icon.tsx";
import { useText, useUi } from "../parts/ui.ts";
import { messages } from "../text/language.ts";
import { cleanServerMessage } from "../text/server-message.ts";

const text = messages({
  en: { incomplete: "Some data failed to load. This page may be incomplete." },
  zh: { incomplete: "部分数据加载失败，本页内容可能不完整。" },
});

/** Pages handle a denied, missing or unsupported resource themselves, and other banners a lost agent or leader. */
export function IncompleteBanner(): JSX.Element | null {
  const words = useText(text);
  const { live, explainedProblems } = useUi();
  const problem = live.problems.value.find(
    (one) => (one.kind === "refused" || one.kind === "silent") && !explainedProblems.value.includes(one),
  );
  if (problem === undefined || live.connection.value.problem !== undefined) return null;

  return (
    <p class="page-alert incomplete">
      <Icon name="alert" /> <strong role="alert">{words.incomplete}</strong>{" "}
      {problem.kind === "refused" ? `HTTP ${problem.status}: ${cleanServerMessage(problem.text)}` : null}
    </p>
  );
}
