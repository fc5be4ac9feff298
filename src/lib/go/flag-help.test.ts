import { expect, test } from "bun:test";
import * as fc from "fast-check";
import { renderFlagHelp, renderFlagUsage, wrapText } from "./flag-help.ts";
import { boolFlag, httpSection, intFlag, stringFlag } from "./flag-table.ts";

const table = {
  z: boolFlag("Short."),
  depth: intFlag("How deep.", 2),
  separator: stringFlag("Where to cut.", { initial: "/" }),
  token: httpSection(stringFlag("Who asks.", { valueName: "secret" })),
};

test("the help page lists own flags first, sorted and with defaults", () => {
  expect(renderFlagHelp(table)).toBe(`Command Options

  -depth=<int>
     How deep. The default is 2.

  -separator=<string>
     Where to cut. The default is "/".

  -z
     Short.

Connection Options

  -token=<secret>  Who asks.`);
});

test("the usage after a bad flag is Go's list", () => {
  expect(renderFlagUsage(table)).toBe(
    'Usage:\n  -depth int\n    \tHow deep. (default 2)\n  -separator string\n    \tWhere to cut. (default "/")\n' +
      "  -token secret\n    \tWho asks.\n  -z\tShort.\n",
  );
});

test("wrapping ends a line early if that evens out the next ones", () => {
  // Filling each line would leave 0 and 9 spaces, whose squares sum to more than those of 4 and 5.
  expect(wrapText("Waits for the next heartbeat.", 13)).toEqual(["Waits for", "the next", "heartbeat."]);
});

test("spaces at the end of the last line cost nothing", () => {
  expect(wrapText("Waits for the next one.", 18)).toEqual(["Waits for the next", "one."]);
});

test("no word is lost and no line too long unless a word is", async () => {
  const words = fc.array(fc.string({ unit: fc.constantFrom("a", "b"), minLength: 1, maxLength: 25 }), {
    maxLength: 30,
  });
  await fc.assert(
    fc.property(words, (some) => {
      const lines = wrapText(some.join(" "), 20);
      expect(lines.join(" ")).toBe(some.join(" "));
      for (const line of lines) expect(line.length <= 20 || !line.includes(" ")).toBe(true);
    }),
  );
});
