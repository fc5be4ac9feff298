import { expect, test } from "bun:test";
import { isShown, stepsOf } from "./steps.ts";

const page = `
\`\`\`sh
cat > a <<END
text
END
\`\`\`

<!-- not in tests: needs root -->
\`\`\`sh
sudo true
\`\`\`

<!-- in tests: proconsul agent -dev -->
\`\`\`sh
npm start
\`\`\`

\`\`\`hcl
a = 1
\`\`\`

Save this as \`a.hcl\`:

\`\`\`hcl
b = 2
\`\`\`

\`\`\`console
$ echo
$ sudo true
\`\`\`

1. In a list:

   \`\`\`console
   $ one \\
     more
   first

   last
   $ two
   \`\`\`

   <!-- not in tests: changes the system -->
   \`\`\`sh
   sudo true
   \`\`\`
`;

test("the steps of a page are its commands, each with the output below it", () => {
  expect(stepsOf("a.md", page)).toEqual([
    { location: "a.md:2", command: "cat > a <<END\ntext\nEND", shown: undefined },
    { location: "a.md:14", command: "proconsul agent -dev", shown: undefined },
    { location: "a.md:24", command: "cat > a.hcl <<'END'\nb = 2\nEND", shown: undefined },
    { location: "a.md:35", command: "one \\\n  more", shown: "first\n\nlast" },
    { location: "a.md:35", command: "two", shown: undefined },
  ]);
});

test.each([
  { output: "a\n", shown: "a", isIt: true },
  { output: "a  b \nc\n", shown: "a b\nc", isIt: true },
  { output: "a\nb\n", shown: "a", isIt: false },
  { output: "id 8f2a-11 ends", shown: "id 8f2a… ends", isIt: true },
  { output: "id 9f2a-11 ends", shown: "id 8f2a… ends", isIt: false },
  { output: '{"ModifyIndex":12,"Flags":0}', shown: '{"ModifyIndex":9,"Flags":0}', isIt: true },
  { output: '{"ModifyIndex":12,"Flags":1}', shown: '{"ModifyIndex":9,"Flags":0}', isIt: false },
  {
    output: "id 0aa5ebc6-ea23-5e59-ed43-1d0a4f4c8d86",
    shown: "id 3a5ebf6b-ca6f-1e4f-9f0d-f0a4c4b6e0c5",
    isIt: true,
  },
  { output: "a+b", shown: "aab", isIt: false },
])("$output is shown as $shown: $isIt", ({ output, shown, isIt }) => {
  expect(isShown(output, shown)).toBe(isIt);
});

test("a comment that precedes no block hides none", () => {
  const text =
    "<!-- Generated -->\n\nText.\n\n```sh\none\n```\n\n<!-- not in tests: x -->\n```sh\ntwo\n```\n";
  expect(stepsOf("a.md", text).map(({ command }) => command)).toEqual(["one"]);
});
