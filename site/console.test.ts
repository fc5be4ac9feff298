import { expect, test } from "bun:test";
import { copyingCommands } from "./console.ts";

test("copies the commands but not their output", () => {
  const lines = ["$ one \\", "  more", "first", "", "$ two"];
  const line = (text: string): string => `<span class="line"><span style="">${text}</span></span>`;
  const html = `<div class="language-console"><code>${lines.map(line).join("\n")}</code></div>`;
  const left = copyingCommands(html).replaceAll(
    /<span class="vp-copy-ignore">\n<span class="line"><span style="">.*?<\/span><\/span><\/span>/gu,
    "",
  );
  const retained = [lines[0], lines[1], lines[4]].map((text = "") => line(text)).join("\n");
  expect(left).toBe(`<div class="language-sh language-console"><code>${retained}</code></div>`);
});
