import { logStoreContract } from "./testing/log-store-contract.ts";
import { MemoryLogStore } from "./memory-log-store.ts";

logStoreContract("in memory", () => {
  const store = new MemoryLogStore();
  return Promise.resolve({
    open: () => Promise.resolve(store),
    [Symbol.asyncDispose]: () => Promise.resolve(),
  });
});
