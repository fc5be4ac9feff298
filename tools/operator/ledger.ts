/** The acknowledged writes, and the two rules about them. */
export class Ledger {
  #keys: string[] = [];
  /** Odd while writes may be lost. */
  #epoch = 0;
  acknowledgedCount = 0;
  readonly violations: string[] = [];

  /** Returns the keys that the cluster must hold. */
  keys(): readonly string[] {
    return [...this.#keys];
  }

  /**
   * `commit` writes the key and reads the last acknowledged one in one transaction, and reports whether it found that.
   * If two clusters accept writes, one of them misses a key of the other.
   */
  async write(key: string, commit: (previous: string) => Promise<boolean>): Promise<void> {
    const [epoch, previous] = [this.#epoch, this.#keys.at(-1)];
    const hasPrevious = await commit(previous ?? key);
    if (epoch !== this.#epoch || epoch % 2 === 1) return;
    if (!hasPrevious)
      this.violations.push(`a second cluster, or a lost write: ${key} was committed without ${previous}`);
    this.#keys.push(key);
    this.acknowledgedCount += 1;
  }

  async verify(list: () => Promise<readonly string[]>): Promise<void> {
    const expected = this.keys();
    const stored = new Set(await list());
    const lost = expected.filter((key) => !stored.has(key));
    if (lost.length > 0)
      this.violations.push(`${lost.length} acknowledged writes are lost, first ${lost[0]}`);
  }

  /** Lets `work` lose every write except `kept`, also those that overlap it. */
  async rewind<T>(kept: readonly string[], work: () => Promise<T>): Promise<T> {
    this.#epoch += 1;
    const result = await work();
    this.#keys = [...kept];
    this.#epoch += 1;
    return result;
  }
}
