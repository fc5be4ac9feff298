/** Reports if a key's path suggests a secret. Masking guards against onlookers, and is no access control. */
export function looksSecret(key: string): boolean {
  const words = key.replaceAll(/([a-z\d])([A-Z])/gu, "$1_$2").toLowerCase();
  return (
    /passw(?:or)?d|passphrase|secret|credential|(?:api|private|access|signing|encryption)[-_.]?key/u.test(
      words,
    ) || /(?:^|[-_./])(?:token|pwd|pass)$/u.test(words)
  );
}

/** Recognizes private keys, URLs with passwords, and fields with names such as `password`. */
export function holdsSecret(text: string): boolean {
  if (/PRIVATE KEY|:\/\/[^\s/:]{0,256}:[^\s/]{1,256}@|\bBearer \S/u.test(text)) return true;
  return text.split(/[^\w.-]+/u).some(looksSecret);
}
