/** Generates `docs/reference/configuration.md` from the key tables, so that it stays up to date. */
import { agentFlags } from "../../../src/config/agent-flags.ts";
import { isIgnoredKey } from "../../../src/config/keys/ignored-keys.ts";
import type { KeyRow, StoredKey } from "../../../src/config/keys/key-row.ts";
import {
  checkFields,
  newerServiceFields,
  proxyFields,
  serviceFields,
  type FieldRow,
} from "../../../src/config/keys/keys-definitions.ts";
import { deprecatedKeys } from "../../../src/config/keys/keys-deprecated.ts";
import { removedKeys, version8AclsEffect } from "../../../src/config/keys/keys-removed.ts";
import { keyGroups, keyInfo, storedKeys, type KeyInfo } from "../../../src/config/keys/keys.ts";
import { notesOf } from "../notes.ts";
import { cloudJoinSection } from "./cloud-join.ts";
import { snapshotAgentSection } from "./snapshot-agent.ts";

const introduction = `# Configuration

<!-- Generated from src/config by \`UPDATE_DOCS=1 npx bun test tools/docs/config/reference-page.test.ts\`. Do not edit. -->

An agent is configured with files and flags. Files are HCL or JSON. For example, \`agent.hcl\`:

\`\`\`hcl
node_name  = "web-1"
data_dir   = "/var/lib/proconsul"
retry_join = ["10.0.0.1", "10.0.0.2"]

service {
  name  = "web"
  port  = 80
  check = { http = "http://localhost/health", interval = "10s" }
}
\`\`\`

The equivalent \`agent.json\`:

\`\`\`json
{
  "node_name": "web-1",
  "data_dir": "/var/lib/proconsul",
  "retry_join": ["10.0.0.1", "10.0.0.2"],
  "service": { "name": "web", "port": 80, "check": { "http": "http://localhost/health", "interval": "10s" } }
}
\`\`\`

Put the files in one directory, validate them, and start the agent:

\`\`\`sh
proconsul validate /etc/proconsul.d
proconsul agent -config-dir=/etc/proconsul.d
\`\`\`

## Files

- \`-config-dir\` reads every \`.hcl\` and \`.json\` file in a directory, in name order. It skips subdirectories, and files
  left by editors and file managers: \`._a.json\`, \`.#a.json\`, \`a.json~\`.
- \`-config-file\` reads one file. If it has another extension, add \`-config-format=hcl\` or \`-config-format=json\`.
- HCL is version 1, as in Consul. Files must be UTF-8, or UTF-16 with a byte-order mark. Another encoding is
  rejected.
- A syntax error is reported with its line, column and character. JSON in an \`.hcl\` file may have trailing commas.
- A duplicate key in a JSON object is an error if a list or an object would be lost. For a string, number or boolean,
  the last value wins, with a warning, in HCL too. Use \`checks\` or \`services\` to define several checks or services.
- A zero-width character or a no-break space in a string causes a warning with its position.
- \`/v1/agent/self\` shows the configuration with secrets redacted. For a watch handler or a check script, it shows only
  the executable and the names of its options.
- The configuration directory may also be the data directory.

## Values

- An unknown key is an error. Keys are case-insensitive.
- A port is a number, not a string. Service ports must be between 0 and 65535.
- A duration is a string: \`"10s"\`, \`"1h30m"\`.
- A relative path is resolved against the agent's working directory.
- An address may be a go-sockaddr template: \`{{ GetPrivateIP }}\`, or
  \`{{ GetAllInterfaces | include "network" "10.0.0.0/8" | attr "address" }}\`. Entries of \`retry_join\` accept templates
  and [cloud auto-join](#cloud-auto-join) strings.
- On Linux, a template sees an interface without a carrier, such as an idle \`docker0\`, if it selects it by name or would
  otherwise find nothing. An address with a label, such as \`eth0:vip\`, matches both that and its interface's name.
  Bind and advertise addresses prefer an interface with a carrier.
- If they bind to \`0.0.0.0\`, RPC and gossip also listen on IPv6 if any advertised address is IPv6. \`client_addr\` does so only if
  \`bind_addr\` is \`0.0.0.0\` and \`advertise_addr\` is IPv6. \`::\` always serves both families.
- If DNS binds to a wildcard address, it replies from the address that was queried. This works for up to 256 addresses.
  The agent notices a new address within three seconds, or later if the host has over 100.
- \`null\` is treated as unset, and an empty file as \`{}\`.

## Precedence

The agent merges its sources in this order. A later value overrides an earlier one.

1. defaults, then the \`-dev\` preset
2. list flags, such as \`-retry-join\`
3. files
4. all other flags
5. \`-hcl\`

Lists are concatenated. Objects are merged key by key. \`service\` and \`check\` are appended to \`services\` and \`checks\`.

## Reloadable keys

The Reload column of the tables below shows when a change takes effect.

| Value | Meaning |
|---|---|
| yes | \`proconsul reload\` or SIGHUP applies the change |
| no | the change requires a restart |
| reload or restart, unless stored | a reload or restart applies the change only [until a value is stored](#stored-settings) |
| fixed | the key is accepted, but the agent sets the value itself |
| no effect | the key is accepted and validated, but ignored in this version; the agent logs a warning |

A reload reads and validates everything first. If a certificate, watch or definition is invalid, or the log file cannot
be reopened, the reload fails and changes nothing.

## Stored settings

Once these keys have a stored value, neither a reload nor a restart changes it. If a file or a flag sets another value,
the agent warns once, at its start or at a reload, and shows neither value. For values that the log stores, only servers warn.

${storedTable()}
## Development mode

\`-dev\` starts one server that keeps all state in memory. It sets \`bind_addr\` to 127.0.0.1, \`ui_config.enabled\` and
\`enable_debug\` to true, \`log_level\` to DEBUG, \`ports.grpc\` to 8502 and \`performance.raft_multiplier\` to 1, and shortens
the gossip intervals. Files and flags can override all of these.
`;

function cell(text: string): string {
  return text.replaceAll("|", String.raw`\|`);
}

function defaultText(value: KeyRow[2]): string {
  if (value === undefined || value === "") return "";
  return `\`${typeof value === "string" ? value : JSON.stringify(value)}\``;
}

const reloadTexts = { reload: "yes", restart: "no", internal: "fixed" } as const;

function effectText({ path, reload, stored }: KeyInfo): string {
  if (stored !== undefined) return `${reload}, unless stored`;
  return reload !== "internal" && isIgnoredKey(path) ? "no effect" : reloadTexts[reload];
}

function keyTable(rows: readonly KeyRow[]): string {
  const lines = rows.map(keyInfo).map((key) => {
    const { path, type, defaultValue, help, flag } = key;
    const cells = [
      `\`${path}\``,
      type,
      defaultText(defaultValue),
      effectText(key),
      flag === undefined ? "" : `\`-${flag}\``,
      cell(help),
    ];
    return `| ${cells.join(" | ")} |`;
  });
  return `| Key | Type | Default | Reload | Flag | Meaning |\n|---|---|---|---|---|---|\n${lines.join("\n")}\n`;
}

function storedTable(): string {
  const stores: Record<StoredKey["store"], string> = {
    autopilot: "the log, by the first leader",
    ca: "the log, by the first leader",
    entries: "the log, for each entry that exists",
    keyring: "`serf/*.keyring`, unless `disable_keyring_file` is set",
    "node-id": "`node-id`, at the first start",
    tokens: "`acl-tokens.json`, with `acl.enable_token_persistence`",
  };
  const lines = storedKeys.map(
    ({ path, stored }) => `| \`${path}\` | ${stores[stored.store]} | ${stored.remedy} |`,
  );
  return `| Key | Stored in | To change it |\n|---|---|---|\n${lines.join("\n")}\n`;
}

function fieldTable(rows: readonly FieldRow[]): string {
  const lines = rows.map(([path, type, apiName]) => `| \`${path}\` | ${type} | \`${apiName}\` |`);
  return `| Field | Type | In the HTTP API |\n|---|---|---|\n${lines.join("\n")}\n`;
}

function ownFlagTable(): string {
  const withKey = new Set(keyGroups.flatMap((group) => group.rows.map((row) => row[6])));
  const lines = Object.entries(agentFlags)
    .filter(([name]) => !withKey.has(name))
    .map(([name, { help }]) => `| \`-${name}\` | ${cell(help)} |`);
  return `| Flag | Meaning |\n|---|---|\n${lines.join("\n")}\n`;
}

/** Renders the page as Markdown. */
export function referencePage(): string {
  const groups = keyGroups.flatMap(({ title, rows }) => [
    `## ${title}\n\n${keyTable(rows)}`,
    ...notesOf("configuration", title),
  ]);
  const old = deprecatedKeys.map(([path, , today]) => {
    return `| \`${path}\` | ${today === "" ? "(ignored)" : `\`${today}\``} |`;
  });
  const removed = [["acl_enforce_version_8", version8AclsEffect], ...removedKeys].map(
    ([path, effect]) => `| \`${path}\` | ${effect} |`,
  );
  const newer = newerServiceFields.map(([path, type, help]) => `| \`${path}\` | ${type} | ${help} |`);
  return [
    introduction,
    `## Flags without a key\n\nAll other flags are listed with their keys in the tables below.\n\n${ownFlagTable()}`,
    ...groups,
    `## Services\n\nThe fields of \`service\` and \`services\`. [Services and checks](../build/services.md) has examples.\n\n${fieldTable(serviceFields)}`,
    `### Service proxies\n\nThe fields of \`proxy\` in a service.\n\n${fieldTable(proxyFields)}`,
    `### Service fields of Consul 1.17 to 2.1\n\nOnly configuration files accept these fields.\n\n| Field | Type | Meaning |\n|---|---|---|\n${newer.join("\n")}\n`,
    `## Checks\n\nThe fields of \`check\` and \`checks\`.\n\n${fieldTable(checkFields)}`,
    cloudJoinSection,
    snapshotAgentSection,
    `## Deprecated keys\n\nThese keys still work, and log a warning.\n\n| Deprecated key | Replacement |\n|---|---|\n${old.join("\n")}\n`,
    `## Removed keys\n\nThese keys of Consul 1.7 to 1.14 are ignored, and log a warning.\n\n| Removed key | Behavior with any value |\n|---|---|\n${removed.join("\n")}\n`,
    ...notesOf("configuration", "Removed keys"),
  ].join("\n");
}
