/** Recognizes secrets by their names, and hides those in URLs. */

export const hidden = "hidden";

const secretWords = /key|token|secret|passw|passphrase|credential|bearer|signature/iu;
/** Short words count only as a whole name or at its end: `db_pass`, `DbPwd`, but not `Passing`. */
const secretEndings = /(?:^|[\W_])(?:pass|pwd?|jwt|jwks|sig|auth|authentication|authorization|cookie)$/iu;
/** `http://user:password@host`; the password may hold an `@` itself. */
const passwordInUrl = /(:\/\/[^/?#\s:@]*:)[^/?#\s]+@/gu;
/** `https://token@host` */
const tokenInUrl = /(:\/\/)[^/?#\s:@]+@(?![^/?#\s]*@)/gu;
const queryValue = /(?<=[?&])([^=?&#\s]+)=[^&#\s"]+/gu;

/** Returns true if a value of this name is hidden. */
export function isSecret(name: string): boolean {
  // A locality, a file name and TTLs are not secrets.
  if (name === "TokenLocality" || name === "IntroTokenFile" || name.endsWith("TTL")) return false;
  return secretWords.test(name) || secretEndings.test(name.replace(/(?<=[a-z])(?=[A-Z])/gu, "_"));
}

/** Redacts the passwords of URLs in a string. */
export function withoutPasswords(text: string): string {
  return text.replace(passwordInUrl, `$1${hidden}@`);
}

/** Redacts the passwords, tokens and secret query parameters of URLs in a string. */
export function withoutUrlSecrets(text: string): string {
  if (!text.includes("://")) return text;
  const hideValue = (matched: string, key: string): string => (isSecret(key) ? `${key}=${hidden}` : matched);
  return withoutPasswords(text).replace(tokenInUrl, `$1${hidden}@`).replace(queryValue, hideValue);
}
