/** `login`: gets a token from an auth method. */
import { logIn } from "../../../client/acl/login.ts";
import type { AclToken } from "../../../client/acl/rows.ts";
import { mapFlag, stringFlag } from "../../../lib/go/flag-table.ts";
import { parseToken } from "../../../domain/token-text.ts";
import { clientFlags, connectAnonymously, serverFlags, tenancyFlags } from "../../client-flags.ts";
import { CommandFailure, defineCommand, orFail, type CommandContext } from "../../command.ts";
import { textOfSource } from "../../data-source.ts";
import { writeAtomic } from "../../write-atomic.ts";
import { awsFlags, checkAwsFlags } from "./aws-flags.ts";

const privateMode = 0o600;

const flags = {
  ...clientFlags,
  ...serverFlags,
  ...tenancyFlags,
  method: stringFlag("Name of the auth method; required."),
  type: stringFlag('"oidc" to log in with your browser. Other types may be left out.'),
  "bearer-token-file": stringFlag("File with the bearer token to authenticate with, such as a JWT."),
  "token-sink-file": stringFlag("File to write the new token to; only you can read it. Required."),
  meta: mapFlag("Metadata for the description of the new token, as key=value. May be given several times."),
  "oidc-callback-listen-addr": stringFlag(
    "Address of the OIDC callback listener; the auth method must allow http://ADDRESS/oidc/callback. For oidc.",
    { initial: "localhost:8550" },
  ),
  ...awsFlags,
};

type Context = CommandContext<typeof flags>;

async function bearerToken({ host, flags: given }: Context): Promise<string> {
  checkAwsFlags(given);
  const path = given["bearer-token-file"];
  if (given["aws-auto-bearer-token"]) {
    if (path !== "") {
      throw new CommandFailure("Cannot use '-bearer-token-file' flag with '-aws-auto-bearer-token'");
    }
    return (await import("./aws.ts")).awsBearerToken(host, given);
  }
  if (path === "") throw new CommandFailure("Missing required '-bearer-token-file' flag");
  const bytes = await orFail(host.files.read(path), (reason) => reason);
  const token = parseToken(textOfSource(`@${path}`, bytes, ""), path);
  if (token === "") throw new CommandFailure(`No bearer token found in ${path}`);
  return token;
}

/** Logs in and returns the token; `undefined` if interrupted. */
async function newToken(context: Context): Promise<AclToken | undefined> {
  const { method, meta, type, "oidc-callback-listen-addr": listenAt } = context.flags;
  if (type === "oidc") {
    const { browserLogin } = await import("./oidc.ts");
    return browserLogin(context, await connectAnonymously(context), { method, meta, listenAt });
  }
  const BearerToken = await bearerToken(context);
  const client = await connectAnonymously(context);
  const login = logIn(client, { AuthMethod: method, BearerToken, Meta: meta });
  return orFail(login, (reason) => `Error logging in: ${reason}`);
}

export const loginCommand = defineCommand({
  usage: "login [options]",
  writes: "cluster",
  about: `Logs in through an auth method and writes the resulting token to a file.

    $ {program} login -method=cluster-a -token-sink-file=consul.token \\
        -bearer-token-file=/var/run/secrets/kubernetes.io/serviceaccount/token
    $ {program} members -token-file=consul.token

"{program} logout" destroys it.

    $ {program} login -method=staff -type=oidc -token-sink-file=consul.token
    $ {program} login -method=aws -aws-auto-bearer-token -token-sink-file=consul.token`,
  flags,
  run: async (context) => {
    const { args, flags: given, host } = context;
    if (args.length > 0) throw new CommandFailure("Should have no non-flag arguments.");
    for (const name of ["method", "token-sink-file"] as const) {
      if (given[name] === "") throw new CommandFailure(`Missing required '-${name}' flag`);
    }
    const token = await newToken(context);
    if (token === undefined) return 1;
    await orFail(
      writeAtomic(host, given["token-sink-file"], { text: token.SecretID, mode: privateMode }),
      (reason) => `Error writing token to file sink: ${reason}`,
    );
    return 0;
  },
});
