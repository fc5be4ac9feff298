/** Rejects code that recognizes one of our errors by its text, outside `src/domain/errors/match.ts`. */
import * as codes from "../../src/domain/errors/codes.ts";
import { isTestFile } from "./source-files.ts";

/** These read the errors of the runtime, a library or another product. */
const foreignErrorReaders = [
  "src/runtime/",
  "src/etcd/",
  "src/agent/clouds/",
  "src/client/http/transport-text.ts",
  "src/client/operator/archive-tools.ts",
  "src/wire/envoy/codec.ts",
];

const search = String.raw`\??\.(?:includes|startsWith|endsWith|indexOf|match|search)\(`;
const message = String.raw`(?:messageOf\(\w+\)|\w+\.message|error\.body|\bWhat)`;
/** Single words, such as EOF, also occur outside errors. */
const knownText = Object.values(codes)
  .map(({ text }) => text.replace(/ "?%s.*/u, ""))
  .filter((text) => text.includes(" "))
  .join("|");
const matching = new RegExp(
  [
    `${message}${search}`,
    String.raw`\.test\(${message}\)`,
    String.raw`(?:${search}|[!=]== )(?:\x60\$\{)?codes\.\w+\.text`,
    `(?:${search}|[!=]== )["\x60][^"\x60]*(?:${knownText})`,
    String.raw`[ (!]/(?![/* ])[^/]*(?:${knownText}).*/[a-z]*(?:\.test|\.exec|;)`,
  ].join("|"),
  "u",
);
const mayMatch = new RegExp(`${search}|== ["\x60c]|/[a-z]*(?:\\.test|\\.exec|;)|\\.test\\(`, "u");

export function errorMatchingProblems(path: string, text: string): readonly string[] {
  if (!path.startsWith("src/") || isTestFile(path) || path === "src/domain/errors/match.ts") return [];
  if (foreignErrorReaders.some((start) => path.startsWith(start))) return [];
  return text
    .split("\n")
    .flatMap((line, index) =>
      mayMatch.test(line) && matching.test(line)
        ? [
            `${path}:${index + 1}: matches an error's text: use hasCode, with a row of src/domain/errors/codes.ts`,
          ]
        : [],
    );
}
