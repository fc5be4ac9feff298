/** Recognizes secrets by their names, and hides those in URLs. */

export const hidden = "hidden";

const secretWords =
  /key|token|secret|passw|passphrase|credential|bearer|signature|private|assertion|serviceaccountjwt/iu;
/** Short words count only as a whole name or at its end: `db_pass`, `DbPwd`, but not `Passing`. */
const secretEndings = /(?:^|[\W_])(?:pass|pwd?|jwt|jwks|sig|auth|authentication|authorization|cookie)$/iu;
/** Settings with a locality, a file name, selectors or a TTL. */
const openSettings = /^(?:TokenLocality|IntroTokenFile|ClaimAssertions|(?:ACL|Max)?TokenTTL)$/u;
/** `http://user:password@host`; the password may hold an `@` itself. */
const passwordInUrl = /(:\/\/[^/?#\s:@]*:)[^/?#\s]+@/gu;
/** `https://token@host` */
const tokenInUrl = /(:\/\/)[^/?#\s:@]+@(?![^/?#\s]*@)/gu;
const queryValue = /(?<=[?&])([^=?&#\s]+)=[^&#\s"]+/gu;

/** Reports whether the name of a setting, field or parameter, or the path of a key, suggests a secret. */
export function isSecret(name: string): boolean {
  if (openSettings.test(name)) return false;
  return secretWords.test(name) || secretEndings.test(name.replace(/(?<=[a-z\d])(?=[A-Z])/gu, "_"));
}

/** Recognizes URLs with passwords, and words such as `password` or the `PRIVATE KEY` of a PEM block. */
export function holdsSecret(text: string): boolean {
  return /:\/\/[^\s/:]{0,256}:[^\s/]{1,256}@/u.test(text) || text.split(/[^\w.-]+/u).some(isSecret);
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
