/** Reports if a key's path suggests a secret. Masking guards against onlookers, and is no access control. */
export function looksSecret(key: string): boolean {
  const words = key.replaceAll(/([a-z\d])([A-Z])/gu, "$1_$2").toLowerCase();
  return (
    /passw(?:or)?d|passphrase|secret|credential|(?:api|private|access|signing|encryption)[-_.]?key/u.test(
      words,
    ) || /(?:^|[-_./])(?:token|pwd|pass)$/u.test(words)
  );
}
