import { expect, test } from "bun:test";
import { Ledger } from "./ledger.ts";

function write(ledger: Ledger, store: Set<string>, key: string): Promise<void> {
  return ledger.write(key, async (previous) => store.add(key).has(previous));
}

test("reports a second cluster that began with a copy of the first", async () => {
  const [ledger, first] = [new Ledger(), new Set<string>()];
  await write(ledger, first, "a");
  await write(ledger, new Set(first), "b");
  await write(ledger, first, "c");
  expect(ledger.violations).toEqual(["a second cluster, or a lost write: c was committed without b"]);
});

test("a restore may lose only the writes between its backup and its end", async () => {
  const [ledger, store] = [new Ledger(), new Set<string>()];
  await write(ledger, store, "saved");
  const backup = ledger.keys();
  await write(ledger, store, "unsaved");
  await ledger.rewind(backup, () => write(ledger, store, "concurrent"));
  await write(ledger, store, "later");
  await ledger.verify(async () => ["saved", "later"]);
  await ledger.verify(async () => []);
  expect(ledger.violations).toEqual(["2 acknowledged writes are lost, first saved"]);
});
