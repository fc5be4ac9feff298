/** Answers unknown commands: typos, and the commands that users of etcdctl, kubectl, redis-cli or nomad guess. */
import { describeCharacter } from "../../lib/text/describe-character.ts";
import { escapeInline, indexOfInvisible } from "../../lib/text/characters.ts";
import { suggestWord } from "../../lib/text/near-word.ts";
import { childrenOf, findEntry, lastWord, registry } from "../registry.ts";

/** Guessed command lines, separated by commas, and the commands that they may mean. The longest match wins. */
export const guesses: readonly (readonly [typed: string, ...meant: string[]])[] = [
  ["kv list, kv ls, kv keys, kv scan, ls, keys, scan", "kv get -keys", "kv get -recurse"],
  ["get, mget", "kv get"],
  ["set, put", "kv put"],
  ["setex, expire, kv expire, kv ttl, lease", "kv put -ttl"],
  ["del, delete, rm", "kv delete"],
  ["kv watch", "watch -type=key", "watch -type=keyprefix"],
  ["kv dump, kv backup", "kv export"],
  ["kv load", "kv import"],
  ["kv log, kv versions, kv diff", "kv history"],
  ["kv undo, kv rollback, kv undelete", "kv revert"],
  ["kv restore", "kv revert", "kv import"],
  ["kv lock, elect", "lock"],
  [
    "status, ping, cluster-info, endpoint, health status, operator status",
    "operator diagnose",
    "members",
    "info",
  ],
  [
    "services list, services ls, service list, service ls, get services, get service, get svc, catalog list",
    "catalog services",
  ],
  ["service", "catalog services", "health service", "services register"],
  ["service register", "services register"],
  ["service deregister, service delete, services delete, services remove", "services deregister"],
  ["services add, services create", "services register"],
  [
    "service info, service status, services info, services status, services get, services health, catalog service, describe service, get endpoints, get pods, checks, health checks, health list",
    "health service",
  ],
  ["node, nodes, get nodes, get node", "catalog nodes", "members"],
  ["node drain, drain, cordon, service drain, services disable", "services drain", "maint"],
  ["undrain, uncordon, service undrain, services enable", "services undrain", "maint"],
  ["maintenance", "maint"],
  ["member, server members", "members"],
  ["member add, server join", "join"],
  ["member remove, server force-leave", "force-leave", "operator raft remove-peer"],
  ["leader, peers, raft, servers", "operator raft list-peers"],
  ["move-leader", "operator raft transfer-leader"],
  ["server, serve, start, run, dev", "agent -dev", "agent -server"],
  ["stop, shutdown", "leave"],
  ["log, logs", "monitor"],
  ["agent-info, stats", "info"],
  ["slowlog, slow, latency", "top -slow"],
  ["client list, operator top, operator load", "top"],
  ["apply, create", "config write", "services register"],
  ["config validate, config check", "validate"],
  ["config reload", "reload"],
  ["backup, save, bgsave, snapshot create, snapshot backup, operator snapshot", "snapshot save"],
  ["snapshot status, snapshot info", "snapshot inspect"],
  ["auth, user", "acl token", "login"],
  ["whoami, acl whoami, acl token self", "acl token read -self"],
  ["completion", "-autocomplete-install"],
];

/** Verbs that mean the same. A group's subcommand with one of them answers the others. */
const synonyms: readonly (readonly string[])[] = [
  ["list", "ls", "list-peers"],
  ["read", "get", "get-config", "inspect", "show", "describe", "info", "cat"],
  ["delete", "remove-peer", "del", "rm", "remove", "destroy", "unset"],
  ["put", "write", "update", "set-config", "set", "apply", "edit"],
  ["create", "put", "write", "add", "new"],
];

function guessed(
  words: readonly string[],
): { readonly typed: string; readonly meant: readonly string[] } | undefined {
  for (let count = words.length; count > 0; count -= 1) {
    const typed = words.slice(0, count).join(" ");
    const [, ...meant] = guesses.find(([lines]) => lines.split(", ").includes(typed.toLowerCase())) ?? [];
    if (meant.length > 0) return { typed, meant };
  }
  return undefined;
}

/** Suggests a synonym or a similar spelling under `parent`, or the only command elsewhere that ends with `word`. */
function suggestCommand(parent: string, word: string): string | undefined {
  const prefix = parent === "" ? "" : `${parent} `;
  const verbs = synonyms.filter((group) => group.includes(word)).flat();
  const synonym = verbs.find((verb) => parent !== "" && findEntry(prefix + verb) !== undefined);
  const near = synonym ?? suggestWord(word, childrenOf(parent).map(lastWord));
  if (near !== undefined) return prefix + near;
  if (parent === "health") return `health service ${escapeInline(word)}`;
  const [only, ...others] = registry.filter((entry) => entry.name.endsWith(` ${word}`));
  return others.length === 0 ? only?.name : undefined;
}

export interface UnknownCommand {
  /** One line, without a newline. It repeats no argument, which may be a secret. */
  readonly message: string;
  /** False if the list of commands should follow. */
  readonly hasAdvice: boolean;
}

/** Explains that the first of `words` is no command under `parent`, which is "" at the top level. */
export function explainUnknown(
  programName: string,
  parent: string,
  words: readonly string[],
): UnknownCommand {
  const [word = ""] = words;
  const path = parent === "" ? [] : parent.split(" ");
  const guess = guessed([...path, ...words]);
  const unknown = `${programName} has no command "${escapeInline(guess?.typed ?? [...path, word].join(" "))}"`;
  const invisible = word[indexOfInvisible(word)];
  if (invisible !== undefined) {
    return {
      message: `${unknown}: it has the invisible character ${describeCharacter(invisible)}`,
      hasAdvice: true,
    };
  }
  const meant = (guess?.meant ?? [suggestCommand(parent, word) ?? []].flat()).map((name) => `"${name}"`);
  if (meant.length === 0) return { message: `${unknown}.`, hasAdvice: false };
  const choices = [meant.slice(0, -1).join(", "), meant.at(-1)].filter((part) => part !== "").join(" or ");
  return { message: `${unknown}; did you mean ${choices}?`, hasAdvice: true };
}
