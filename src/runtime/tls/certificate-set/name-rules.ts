/** The runtime's name constraints other than on DNS names and IP addresses. Go ignores some, and is laxer in others. */
import { DerReader, type DerValue } from "../../../wire/x509/der.ts";
import type { CertificateConstraints } from "../../../wire/x509/read-constraints.ts";
import { parsed } from "../key-pair.ts";

interface NameForm {
  readonly label: string;
  /** Returns `undefined` for a name that the runtime cannot compare. */
  readonly matches?: (name: Uint8Array, base: Uint8Array) => boolean | undefined;
}

/** By the DER tag of a GeneralName. Source: RFC 5280 section 4.2.1.6. */
const forms: Readonly<Record<number, NameForm>> = {
  0xa0: { label: "otherName, such as a user principal name" },
  0x81: { label: "e-mail address", matches: matchesMailbox },
  0xa3: { label: "X.400 address" },
  0xa4: { label: "subject or directory name", matches: matchesDirectory },
  0xa5: { label: "EDI party name" },
  0x86: { label: "URI", matches: matchesUri },
  0x88: { label: "registered ID" },
};
const emailAttribute = "2a864886f70d010901";
type GeneralName = Pick<DerValue, "type" | "content">;

/** Returns the first violation of the issuer's constraints. */
export function checkOtherNames(
  issued: CertificateConstraints,
  { bases }: CertificateConstraints,
): string | undefined {
  for (const { type, content } of [
    ...(parsed(() => subjectNames(issued.subject)) ?? []),
    ...issued.altNames,
  ]) {
    const form = forms[type];
    if (form === undefined) continue;

    const [permitted = [], excluded = []] = [bases.permitted, bases.excluded].map((all) =>
      all
        .filter((base) => base.type === type)
        .map((base) => parsed(() => form.matches?.(content, base.content))),
    );
    if ([...permitted, ...excluded].includes(undefined)) {
      return `the TLS library cannot apply a name constraint to its ${form.label}`;
    }
    if (excluded.includes(true)) return `its ${form.label} is excluded by a constraint`;
    if (permitted.length > 0 && !permitted.includes(true)) {
      return `its ${form.label} is not permitted by any constraint`;
    }
  }
  return undefined;
}

function subjectNames(subject: Uint8Array): readonly GeneralName[] {
  const attributes = relativeNames(subject).flat();
  const mailboxes = attributes
    .filter(({ id }) => id === emailAttribute)
    .map(({ value }) => ({ type: 0x81, content: value }));
  return attributes.length === 0 ? [] : [{ type: 0xa4, content: subject }, ...mailboxes];
}

function relativeNames(name: Uint8Array): readonly (readonly { id: string; value: Uint8Array }[])[] {
  return new DerReader(name)
    .inside()
    .rest()
    .map((set) =>
      new DerReader(set.content).rest().map(({ content }) => {
        const attribute = new DerReader(content);
        return { id: attribute.next().content.toHex(), value: attribute.next().content };
      }),
    );
}

/** The base must be a prefix of the name. Case, repeated spaces and the string type do not count. */
function matchesDirectory(name: Uint8Array, base: Uint8Array): boolean {
  const fold = (value: Uint8Array): string => textOf(value).trim().replaceAll(/\s+/gu, " ").toLowerCase();
  const [given = [], prefix = []] = [name, base].map((one) =>
    relativeNames(one).map((set) =>
      set
        .map(({ id, value }) => `${id}=${fold(value)}`)
        .sort()
        .join("+"),
    ),
  );
  return prefix.every((part, at) => part === given[at]);
}

function matchesMailbox(name: Uint8Array, base: Uint8Array): boolean | undefined {
  const [user, host] = textOf(name).split("@");
  const [baseHost = "", baseUser = ""] = textOf(base).split("@").toReversed();
  return host === undefined
    ? undefined
    : (baseUser === "" || baseUser === user) && matchesHost(host, baseHost);
}

function matchesUri(name: Uint8Array, base: Uint8Array): boolean | undefined {
  const host = /^[^:]*:\/\/([^:/]+)/u.exec(textOf(name))?.[1];
  return host === undefined ? undefined : matchesHost(host, textOf(base));
}

/** Unlike in Go, only a base with a leading dot covers subdomains. */
function matchesHost(host: string, base: string): boolean {
  const [given, wanted] = [host.toLowerCase(), base.toLowerCase()];
  return wanted.startsWith(".") ? given.endsWith(wanted) : given === wanted;
}

function textOf(bytes: Uint8Array): string {
  return new TextDecoder().decode(bytes);
}
