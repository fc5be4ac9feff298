/** Validates and normalizes the definition of a mirror. No message repeats a value that may hold a secret. */
import * as codes from "../../domain/errors/codes.ts";
import {
  defaultMaxDeletePercent,
  mirrorAddressesMax,
  mirrorDelayMsMax,
  mirrorExclusionsMax,
} from "../../domain/mirrors.ts";
import { namespaceNameProblem } from "../../domain/namespaces.ts";
import { recordsRoot } from "../../domain/rollouts.ts";
import { parseToken } from "../../domain/token-text.ts";
import type { ByteString } from "../../lib/bytes/byte-string.ts";
import { millisecondNs } from "../../lib/duration.ts";
import { DecodeError, withErrorPrefix } from "../../lib/errors.ts";
import { quoteGoBytes } from "../../lib/go/quote.ts";
import { parseCertificateFile, parseKeyFile } from "../../lib/tls/pem-file.ts";
import type { SourceSettings } from "../../ports/mirror-source.ts";
import { chosenExclusions, exclusionsOf, isWithinRecords } from "../../state/mirrors/mirrors.ts";
import { StoredMirror, type MirrorDefinition, type MirrorTls } from "../../wire/mirrors/structs.ts";
import { RpcError } from "../../wire/rpc/method.ts";

const nameForm = /^[a-z\d][a-z\d_-]{0,63}$/u;
/** These end the paths of other routes. */
const reservedNames = ["pause", "resume"];
const addressForm = /^https?:\/\/(?:[\w.-]+|\[[\da-f:.]+\])(?::(\d{1,5}))?(?:\/[\w.~/-]*)?$/iu;
const textBytesMax = 1024;
const pemBytesMax = 256 * 1024;

/** Returns the row without its progress. `existing` supplies absent secrets. Throws `RpcError`. */
export function toStoredMirror(given: MirrorDefinition, existing: StoredMirror | undefined): StoredMirror {
  return withErrorPrefix(codes.invalidMirror.text, { from: DecodeError, to: RpcError }, () =>
    normalize(given, existing),
  );
}

export function sourceSettings(mirror: StoredMirror, address: string): SourceSettings {
  const { Prefix: prefix, SourceNamespace: namespace, Token: token, TLS: tls } = mirror;
  return { address, prefix, namespace, token, tls, exclusions: exclusionsOf(mirror) };
}

function demand(condition: boolean, problem: string): void {
  if (!condition) throw new DecodeError(problem);
}

function normalize(given: MirrorDefinition, existing: StoredMirror | undefined): StoredMirror {
  const { Name, Delay, MaxDeletePercent } = given;
  demand(
    nameForm.test(Name),
    "a name has 1 to 64 lowercase letters, digits, hyphens and underscores, and begins with a letter or digit",
  );
  demand(!reservedNames.includes(Name), `the name "${Name}" is reserved`);

  const From = [...new Set((given.From ?? []).map(parseAddress))];
  demand(From.length > 0, "From must have the address of the source");
  demand(From.length <= mirrorAddressesMax, `From can have at most ${mirrorAddressesMax} addresses`);
  demand(Delay >= 0 && Delay <= mirrorDelayMsMax * millisecondNs, "Delay must be between 0s and 24h");
  demand(MaxDeletePercent <= 100, "MaxDeletePercent must be between 1 and 100");

  const SourceNamespace = given.SourceNamespace.toLowerCase();
  const problem = SourceNamespace === "" ? undefined : namespaceNameProblem(SourceNamespace);
  demand(problem === undefined, `SourceNamespace: ${problem}`);

  const Prefix = parseFolder("Prefix", given.Prefix);
  const TargetPrefix = given.TargetPrefix === "" ? Prefix : parseFolder("TargetPrefix", given.TargetPrefix);
  const mapping = { Prefix, TargetPrefix, Exclude: parseExclusions(Prefix, given.Exclude ?? []) };
  demand(!isWithinRecords(mapping), `the keys under ${recordsRoot} belong to one site, and are never copied`);
  const Exclude = exclusionsOf(mapping).toSorted();

  const widening = existing && wideningOf({ From, Prefix, Exclude, SourceNamespace }, existing);
  const reuse = (name: string, secret = ""): string => {
    demand(
      secret === "" || widening === undefined,
      `${widening} needs the ${name} again, since the stored one reads only what it was given for`,
    );
    return secret;
  };
  const TLS = parseTls(given.TLS, () => reuse("client key", existing?.TLS.PrivateKey));
  demand(
    Object.values(TLS).every((one) => one === "") || From.every((one) => one.startsWith("https:")),
    "with TLS settings, each address must begin with https://",
  );

  return StoredMirror.make({
    Name,
    From,
    Prefix,
    TargetPrefix,
    Exclude,
    SourceNamespace,
    Delay,
    MaxDeletePercent: MaxDeletePercent || defaultMaxDeletePercent,
    Token: given.Token === null ? reuse("token", existing?.Token) : parseSourceToken(given.Token),
    TLS,
  });
}

function parseAddress(given: string, at: number): string {
  const text = given.trim().replace(/^https?:/iu, (scheme) => scheme.toLowerCase());
  const url = text.includes("://") ? text : `http://${text}`;
  demand(!url.includes("@"), `address ${at + 1} of From must not contain credentials`);
  const found = url.length <= textBytesMax ? addressForm.exec(url) : null;
  demand(
    found !== null && Number(found[1] ?? 0) <= 65_535,
    `address ${at + 1} of From must be a URL such as https://consul.example.com:8501, without a query`,
  );
  return url.replace(/\/+$/u, "");
}

/** Appends a slash, so that `app` does not select `apple`. A lone slash is the whole store. */
function parseFolder(name: string, prefix: ByteString): ByteString {
  if (prefix === "/") return "" as ByteString;
  demand(!prefix.startsWith("/"), `${name} must not begin with a slash`);
  demand(prefix.length <= textBytesMax, `${name} can have at most ${textBytesMax} bytes`);
  return (prefix === "" || prefix.endsWith("/") ? prefix : `${prefix}/`) as ByteString;
}

function parseExclusions(prefix: ByteString, given: readonly ByteString[]): readonly ByteString[] {
  demand(given.length <= mirrorExclusionsMax, `Exclude can have at most ${mirrorExclusionsMax} prefixes`);
  for (const one of given) {
    demand(one.length <= textBytesMax, `an exclusion can have at most ${textBytesMax} bytes`);
    demand(
      one.startsWith(prefix) && one !== prefix,
      `the exclusion ${quoteGoBytes(one)} must be below the source's prefix ${quoteGoBytes(prefix)}`,
    );
  }
  return [...new Set(given)].sort();
}

/**
 * Names a change that would read more of the source, or elsewhere. With the stored secrets, whoever may update a mirror
 * would gain the rights of its creator at the source.
 */
function wideningOf(
  given: Pick<StoredMirror, "From" | "Prefix" | "Exclude" | "SourceNamespace">,
  existing: StoredMirror,
): string | undefined {
  if ((given.From ?? []).some((address) => existing.From?.includes(address) !== true)) return "a new address";
  if (given.SourceNamespace !== existing.SourceNamespace) return "another source namespace";
  if (!given.Prefix.startsWith(existing.Prefix)) return "a prefix outside the stored one";
  const isLifted = (one: string): boolean =>
    (one.startsWith(given.Prefix) || given.Prefix.startsWith(one)) &&
    given.Exclude?.some((other) => one.startsWith(other)) !== true;
  return chosenExclusions(existing).some(isLifted) ? "the end of an exclusion" : undefined;
}

function parseSourceToken(text: string): string {
  demand(text.length <= textBytesMax, `Token can have at most ${textBytesMax} characters`);
  return parseToken(text, "Token");
}

function parseTls(given: MirrorTls, storedKey: () => string): StoredMirror["TLS"] {
  const parse = (name: string, text: string, read: typeof parseKeyFile): string => {
    demand(text.length <= pemBytesMax, `TLS.${name} can have at most ${pemBytesMax} bytes`);
    return text === "" ? "" : read(`TLS.${name}`, new TextEncoder().encode(text));
  };
  const ClientCert = parse("ClientCert", given.ClientCert, parseCertificateFile);
  const key = given.PrivateKey ?? (ClientCert === "" ? "" : storedKey());
  const PrivateKey = parse("PrivateKey", key, parseKeyFile);
  demand((ClientCert === "") === (PrivateKey === ""), "TLS.ClientCert and TLS.PrivateKey need each other");
  demand(/^[\w.:-]{0,255}$/u.test(given.ServerName), "TLS.ServerName must be a host name");
  const CACert = parse("CACert", given.CACert, parseCertificateFile);
  return { CACert, ClientCert, ServerName: given.ServerName, PrivateKey };
}
