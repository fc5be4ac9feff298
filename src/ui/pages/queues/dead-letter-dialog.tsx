/** Confirms the retry or the deletion of the dead letters that exist when it opens. */
import type { JSX } from "preact";
import { readDeadLetterPage, type DeadLetterTarget } from "../../../client/queues/queues.ts";
import type { AgentApi } from "../../data/live.ts";
import { usePlan } from "../../parts/hooks/use-plan.ts";
import { useText } from "../../parts/ui.ts";
import { deadLetterDeletion, deadLetterRetry } from "../../writers/dead-letters.ts";
import { WriteDialog } from "../../writes/write-dialog.tsx";
import { text } from "./dead-letters-text.ts";

export function DeadLetterDialog({
  verb,
  target,
  onDone,
}: {
  readonly verb: "retry" | "delete";
  readonly target: DeadLetterTarget;
  readonly onDone: () => void;
}): JSX.Element {
  const words = useText(text);
  const keys = usePlan((agent, signal) => listKeys(agent, target, signal));

  return (
    <WriteDialog
      writer={verb === "retry" ? deadLetterRetry : deadLetterDeletion}
      targets={keys}
      concurrency={32}
      input={undefined}
      title={keys === undefined ? words.counting : words.question(words[verb], keys.length)}
      act={words[verb]}
      isDangerous={verb === "delete"}
      success={({ length }) => words[`${verb}Done`](length)}
      onDone={onDone}
    >
      <p>
        <code>{"prefix" in target ? target.prefix : target.key}</code>
      </p>
      <p>{words[`${verb}Effect`]}</p>
      {"prefix" in target ? <p>{words.laterStay}</p> : null}
    </WriteDialog>
  );
}

/** Keeps only the keys of each page, since values can be large. */
async function listKeys(
  agent: AgentApi,
  target: DeadLetterTarget,
  signal: AbortSignal,
): Promise<readonly string[]> {
  if ("key" in target) return [target.key];

  const keys: string[] = [];
  let after: string | undefined;
  do {
    const page = await readDeadLetterPage(agent, target.prefix, { after, signal });
    keys.push(...page.value.map(({ Key }) => Key));
    after = page.next;
  } while (after !== undefined);
  return keys;
}
