/** The keys of a `site` or `defaults` block. Errors never quote a value, which may be a misplaced token. */
import { DecodeError } from "../../lib/errors.ts";
import { quoteGo } from "../../lib/go/quote.ts";
import { ownValue } from "../../lib/own-value.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import type { JsonRecord } from "../json/shape.ts";

const parsers = {
  address: parseText,
  addresses: parseAddresses,
  token_file: parseTokenSource,
  token_env: parseTokenSource,
  namespace: parseText,
  wave: parseWave,
  labels: parseLabels,
  ui_url: parseText,
  ca_file: parseText,
  ca_path: parseText,
  cert_file: parseText,
  key_file: parseText,
  tls_server_name: parseText,
  tls_skip_verify: parseBoolean,
} as const;

export type SiteSettings = { readonly [Key in keyof typeof parsers]?: ReturnType<(typeof parsers)[Key]> };

export const tlsKeys = [
  "ca_file",
  "ca_path",
  "cert_file",
  "key_file",
  "tls_server_name",
  "tls_skip_verify",
] as const;

/** Throws `DecodeError`. */
export function parseSettings(block: JsonRecord): SiteSettings {
  const entries = Object.entries(block).map(([key, value]) => {
    const parse = ownValue<(value: unknown, key: string) => unknown>(parsers, key);
    if (key === "token") throw new DecodeError("this file holds no tokens: use token_file or token_env");
    if (parse === undefined) throw new DecodeError(unknownKey(key, Object.keys(parsers)));
    return [key, parse(value, key)];
  });
  const settings = Object.fromEntries(entries) as SiteSettings;
  if (settings.token_file && settings.token_env) {
    throw new DecodeError("set token_file or token_env, not both");
  }
  if (settings.address && settings.addresses) throw new DecodeError("set address or addresses, not both");
  if (settings.ca_file && settings.ca_path) throw new DecodeError("set ca_file or ca_path, not both");
  return settings;
}

export function unknownKey(key: string, known: readonly string[]): string {
  const meant = suggestWord(key, known);
  const advice = meant === undefined ? `the keys are ${known.join(", ")}` : `did you mean "${meant}"?`;
  return `unknown key ${quoteGo(key)}; ${advice}`;
}

/** Returns the objects of a value that HCL has as a list of blocks, and JSON as one object or a list. */
export function blocksOf(value: unknown, problem = "it must be a block"): readonly JsonRecord[] {
  const blocks: readonly unknown[] = Array.isArray(value) ? value : value === undefined ? [] : [value];
  return blocks.map((block) => {
    if (typeof block !== "object" || block === null || Array.isArray(block)) throw new DecodeError(problem);
    return block as JsonRecord;
  });
}

function parseText(value: unknown, key: string): string {
  if (typeof value !== "string") throw new DecodeError(`${key} must be a string`);
  return value.trim();
}

function parseAddresses(value: unknown, key: string): readonly string[] {
  const list: readonly unknown[] = Array.isArray(value) ? value : [];
  if (list.length === 0 || list.some((one) => typeof one !== "string")) {
    throw new DecodeError(`${key} must be a list of strings, such as ["a:8500", "b:8500"]`);
  }
  return list.map((one) => parseText(one, key));
}

function parseTokenSource(value: unknown, key: string): string {
  const text = parseText(value, key);
  if (/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/iu.test(text)) {
    throw new DecodeError(`${key} looks like a token, but must name where the token is`);
  }
  if (key === "token_env" && !/^(?:[A-Za-z_]\w*)?$/u.test(text)) {
    throw new DecodeError("token_env must be the name of an environment variable, without $");
  }
  return text;
}

function parseBoolean(value: unknown, key: string): boolean {
  if (typeof value !== "boolean") throw new DecodeError(`${key} must be true or false`);
  return value;
}

function parseWave(value: unknown): number {
  if (typeof value !== "number" || !Number.isSafeInteger(value) || value < 0) {
    throw new DecodeError("wave must be a whole number, 0 or more");
  }
  return value;
}

function parseLabels(value: unknown): Readonly<Record<string, string>> {
  const labels = new Map<string, string>();
  const blocks = blocksOf(value, 'labels must be a map, such as { region = "eu" }');
  for (const [name, label] of blocks.flatMap((block) => Object.entries(block))) {
    const subject = `the label ${quoteGo(name)}`;
    if (!/^[^\s=\p{C}]+$/u.test(name)) {
      throw new DecodeError(`${subject} needs a name without spaces and "="`);
    }
    if (labels.has(name)) throw new DecodeError(`${subject} is given twice`);
    if (typeof label !== "string" && typeof label !== "number" && typeof label !== "boolean") {
      throw new DecodeError(`${subject} must be a string`);
    }
    labels.set(name, String(label));
  }
  return Object.fromEntries(labels);
}
