/**
 * Redacts secrets in a configuration's JSON.
 *
 * As in Consul, settings are redacted by name: anything called a key, token, password or secret, which also covers
 * secrets added later. Where users choose the names (command arguments, login parameters), all values are redacted
 * except those known to be harmless.
 */
import { isJoinKey } from "../domain/auto-join.ts";
import { secretBefore } from "./join-query.ts";
import { hidden, isSecret, withoutPasswords, withoutUrlSecrets } from "../lib/text/secret-text.ts";
import type { SettingValue } from "./settings.ts";
import { isList, isTree } from "./go-text.ts";

const commandNames = /^(?:args|scriptargs|handler|script)$/iu;
/** Settings that hold secrets under other names. */
const secretSettings = /^(?:encrypt|header|add_headers|body|args|params)$/iu;
/** Vault auth method parameters that are identifiers, not credentials. */
const openParams = /^(?:role|name|username|type|region|resource)$|(?:path|file)$/iu;
/** Settings whose nested keys are user-defined. */
const freeForm = /^(?:Watches|ConnectCAConfig|Config|Arguments|Header)$/u;
/** Conditions of routes and intentions on a header or query parameter, which `Name` names. */
const matchLists = /^(?:Headers?|Query|QueryParam)$/u;

/**
 * Matches a name and its value: either quoted, or all words up to the next name. The rest of an unquoted secret with
 * spaces therefore does not leak into a log.
 */
const pair =
  /(?<![^\s="'])([^\s="']+)("?\s*=\s*)(?:"(?:[^"\\]|\\.)*(?:"|$)|'[^']*'|\S*(?:\s+(?![^\s=]+\s*=)\S+)*)/gu;

/** Redacts secret values in a cloud auto-join string such as "provider=aws secret_key=x". */
export function redactJoin(text: string): string {
  const isQuery = /(?:^|\s)provider=/u.test(text);
  let last = "";
  const hide = (matched: string, name: string, equal: string): string => {
    if (isQuery && secretBefore(name, last) !== undefined) return hidden;
    last = name;
    // An unknown key may be the misspelled name of a secret.
    return isSecret(name) || (isQuery && !isJoinKey(name)) ? name + equal + hidden : matched;
  };
  return withoutPasswords(text.replace(pair, hide));
}

/** Returns `value`, found under `name`, with every secret replaced by "hidden". */
export function redacted(name: string, value: SettingValue, isFreeForm = false): SettingValue {
  if (commandNames.test(name)) return redactCommand(value);
  if (/^params$/iu.test(name)) return redactParams(value);
  if (isFreeForm && isSecret(name)) return hideAll(value, name);
  if (typeof value === "string") return isSecret(name) ? hidden : redactText(name, value);
  if (isList(value)) {
    if (name === "AddHeaders") {
      return value.map((header) => (isTree(header) ? { ...header, Value: hidden } : hidden));
    }
    return value.map((item) => redacted(name, matchLists.test(name) ? redactMatch(item) : item, isFreeForm));
  }
  if (!isTree(value)) return value;
  const isInnerFree = isFreeForm || freeForm.test(name);
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, redacted(key, item, isInnerFree)]),
  );
}

/** Returns the value of a setting as an error message may show it. `path` is like `services[0].check.header[a]`. */
export function redactedSetting(path: string, value: SettingValue): SettingValue {
  const names = path.split(/[.[\]]/u);
  if (names.some((name) => isSecret(name) || secretSettings.test(name))) return hidden;
  return redacted("", value, true);
}

function redactMatch(match: SettingValue): SettingValue {
  if (!isTree(match)) return match;
  const name = match["Name"];
  if (typeof name !== "string" || !isSecret(name)) return match;
  return Object.fromEntries(
    Object.entries(match).map(([key, item]) => [
      key,
      key === "Name" || key === "Match" || item === "" ? item : hideAll(item, key),
    ]),
  );
}

function redactText(name: string, text: string): string {
  // Every ACL rule would look like an unknown key of a join string.
  const isJoin = /^RetryJoin[LW]AN$/u.test(name) || (name !== "Rules" && text.includes("provider="));
  if (isJoin) return redactJoin(text);
  // Redact a request body or embedded JSON entirely if it names a secret, since its format is unknown.
  const hasSecret = [...text.matchAll(/(?<![\w-])([\w-]+)["']?\s*[=:]/gu)].some(([, key = ""]) =>
    isSecret(key),
  );
  if (hasSecret && /^body$|json$/iu.test(name)) return hidden;
  return withoutUrlSecrets(text);
}

/** Keeps the program and the names of its options. Any other word may be a secret: `-psecret`, `user:password`. */
function redactCommand(command: SettingValue): SettingValue {
  if (typeof command === "string") return programOf(command);
  if (!isList(command)) return hideAll(command, "");
  return command.map((word, at) => {
    if (typeof word !== "string") return hidden;
    if (at === 0) return programOf(word);
    const before = command[at - 1];
    if (typeof before === "string" && /^--?[\w-]+$/u.test(before) && isSecret(before)) return hidden;
    if (/^(?:-[a-z]|--[a-z-]*)$/iu.test(word)) return word;
    return `${/^--[\w-]+=/u.exec(word)?.[0] ?? ""}${hidden}`;
  });
}

/** Keeps the first word of a shell line, unless it sets a variable. */
function programOf(line: string): string {
  const [program = "", ...rest] = line.trim().split(/\s+/u);
  if (program.includes("=")) return hidden;
  return rest.length === 0 ? program : `${program} ${hidden}`;
}

function redactParams(value: SettingValue): SettingValue {
  if (isList(value)) return value.map(redactParams);
  if (!isTree(value)) return hideAll(value, "");
  return Object.fromEntries(
    Object.entries(value).map(([key, item]) => [key, openParams.test(key) ? item : hideAll(item, key)]),
  );
}

/** Hides all strings and numbers in a value. Keeps key sizes, such as `PrivateKeyBits`. */
function hideAll(value: SettingValue, name: string): SettingValue {
  if (isList(value)) return value.map((item) => hideAll(item, name));
  if (isTree(value)) {
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, hideAll(item, key)]));
  }
  return typeof value === "string" || (typeof value === "number" && !/bits$/iu.test(name)) ? hidden : value;
}

const secretFlag = /^--?(?:encrypt|hcl)$/u;

/** Redacts arguments that may contain secrets: `-encrypt KEY`, `-hcl=…`, `-retry-join "… key=x"`. */
export function redactCommandLine(words: readonly string[]): readonly string[] {
  return words.map((word, at) => {
    if (secretFlag.test(words[at - 1] ?? "")) return hidden;
    const [flag = ""] = word.split("=", 1);
    if (flag !== word && secretFlag.test(flag)) return `${flag}=${hidden}`;
    return word.includes("provider=") ? redactJoin(word) : withoutPasswords(word);
  });
}
