/** The opening sections of the CLI reference. The generator continues its last sentence with a list of commands. */
export const cliIntroduction = `# Command line (CLI)

<!-- Generated from the command definitions by tools/docs/cli-page.ts. Do not edit. -->

\`\`\`console
$ proconsul kv put redis/maxconns 5
Success! Data written to: redis/maxconns
$ proconsul kv get redis/maxconns
5
\`\`\`

\`proconsul\` has the commands, flags, output and exit codes of Consul 1.16, so your scripts keep working under the new
name; see the [differences](../from-consul/differences.md). \`proconsul help kv put\` or \`proconsul kv put -help\` prints
what this page says about a [command](#commands).

## Flags

- One dash or two: \`-stale\`, \`--stale\`.
- A value follows a space or \`=\`: \`-name web\`, \`-name=web\`.
- A boolean flag takes a value only with \`=\`: \`-stale\`, \`-stale=false\`.
- Flags go after the command and before its arguments. \`--\` ends the flags.
- A command that takes no arguments ignores stray ones with a warning. A command that writes fails instead if that would
  drop one of its flags, as in \`-reason=kernel update -service=web\` or \`-local false\`.
- A command that writes also fails if an argument is one of its own flags, as in \`kv put KEY -token=SECRET\`. To store
  such a value, write \`kv put -- KEY VALUE\`. Values such as \`-5\` and \`-Xmx1g\` need no \`--\`.
- You can repeat a flag if its description says so.
- In \`lock\`, \`queue run\`, \`watch\` and \`exec\`, all words after the child's name belong to the child, including \`-h\`
  and \`--\`. One \`--\` may precede that name. \`connect envoy\` passes the words after \`--\` to Envoy.

## Connection flags

Every command that talks to an agent accepts these flags. A flag overrides its environment variable.

| Flag | Environment variable | Meaning |
|---|---|---|
| \`-http-addr\` | \`CONSUL_HTTP_ADDR\` | agent address: \`host:port\`, \`http://…\`, \`https://…\` or \`unix:///path/to/socket\`; \`127.0.0.1:8500\` by default. A path in the address is prepended to every request path |
| \`-token\` | \`CONSUL_HTTP_TOKEN\` | ACL token. Without one, the agent uses its default token |
| \`-token-file\` | \`CONSUL_HTTP_TOKEN_FILE\` | file containing the token; overrides \`-token\` |
| \`-ca-file\` | \`CONSUL_CACERT\` | CA certificates to trust |
| \`-ca-path\` | \`CONSUL_CAPATH\` | directory of CA certificates |
| \`-client-cert\`, \`-client-key\` | \`CONSUL_CLIENT_CERT\`, \`CONSUL_CLIENT_KEY\` | client certificate and key, for agents with \`verify_incoming\` |
| \`-tls-server-name\` | \`CONSUL_TLS_SERVER_NAME\` | name to send (SNI) and to expect in the agent's certificate |
| | \`CONSUL_HTTP_SSL\` | \`true\` enables HTTPS |
| | \`CONSUL_HTTP_SSL_VERIFY\` | \`false\` disables certificate verification |
| | \`CONSUL_HTTP_AUTH\` | \`user:password\` for HTTP basic authentication |

Most commands also accept these:

| Flag | Environment variable | Meaning |
|---|---|---|
| \`-datacenter\` | | datacenter to query; the agent's by default |
| \`-stale\` | | any server may answer a read. This is faster and works without a leader, but the data may be stale |
| \`-namespace\`, \`-partition\` | \`CONSUL_NAMESPACE\`, \`CONSUL_PARTITION\` | the [namespace](../secure/namespaces.md), by default the token's; the only partition is \`default\` |

Whitespace and line endings around a variable or token are trimmed, so an env file from Windows works. A token file has
one line: a second line is an error, and an empty file is ignored with a warning. The address must not end with \`/v1\` or
point to the web UI under \`/ui\`.

## Input files

- Text can be UTF-8, or UTF-16 with a byte-order mark. \`kv put\` stores its value byte for byte.
- A syntax error reports the file, line, column and character.
- A duplicate key with different values is rejected. Service definition files follow the rules for
  [configuration files](configuration.md#files).
- A snapshot can be unpacked and repacked with \`tar\`. Extra files, directories and file order are ignored.

## Output files

\`snapshot save\`, \`login\`, \`tls\` and \`debug\` write a temporary file and rename it. They refuse to replace a device, a
pipe or a socket, such as \`/dev/stdout\`.

## JSON output

Every command that lists or reads accepts \`-format\`, and so do some that write. The default, \`pretty\`, prints text.
With \`-format=json\`, the command prints one JSON document:

\`\`\`console
$ proconsul kv get -format=json -keys redis/
[
    "redis/maxconns"
]
\`\`\`

- An empty list is \`[]\`. Errors and warnings go to standard error, and the exit code is that of the text form.
- KV values are in base64, and times in RFC 3339. KV flags keep all 64 bits, which some JSON parsers round.
- JSON shows no secret that the text form hides: \`config list\` prints names, not entries.

## Results filtered by ACLs

Agents omit the items that a token may not read. These commands then warn on standard error, and keep their exit code:
\`catalog nodes\`, \`catalog services\`, \`config list\`, \`health history\`, \`health service\`, \`intention list\`,
\`kv get\`, \`kv history\` and \`members\`. \`kv export\` prints the keys that it could read, and fails.

Agents do not report filtering to a request without a token. If ACLs deny by default, these commands warn of the missing
token on a terminal. \`kv export\` fails unless the anonymous token may read the whole prefix.

## Terminal output

Results go to standard output. Everything else goes to standard error.

Names, descriptions and error messages come from other users and can contain escape sequences. On a terminal, control
and zero-width characters are escaped, as in \`\\x1b\` or \`\\u202e\`. So are newlines and tabs in tables, lists of names and
fields such as descriptions. Output to a pipe or file is unmodified, as is the value that \`kv get KEY\` prints.

## Progress and interruption

A command that can take more than a few seconds shows its progress if standard error is a terminal:

\`\`\`text
Importing: 12,350 of 30,000 keys, 41%, 2,114/s, 9s left
\`\`\`

Scripts and pipes do not get this line. After \`Ctrl-C\`, \`snapshot save\`, \`snapshot restore\`, \`kv import\`, \`kv export\`
and \`join\` report what was and was not completed, such as \`Interrupted: no snapshot was saved\`. The calling script
exits too.

## Shell completion

\`proconsul -autocomplete-install\` installs completion of commands and flags for bash, zsh and fish;
\`-autocomplete-uninstall\` removes it. If you invoke the binary under another name, such as a \`consul\` symlink, run
\`complete -C /path/to/consul consul\` in bash.

## Exit codes

| Code | Meaning |
|---|---|
| 0 | success, including requested help |
| 1 | failure or usage error, including an unknown subcommand and output that could not be written to its file |
| 127 | unknown or missing command |
| 128 + N | ended by signal N, such as 130 after \`Ctrl-C\`. Commands that run until interrupted exit with 0 or 1 |

These commands have their own exit codes, which their sections list:
`;
