import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    locks: "Locks",
    lockHint: "key, session, node, prefix:jobs/",
    noLocks: "No locks that you can see are held or awaited. This command takes one:",
    key: "Key",
    holders: "Held by",
    waiters: "Waiting",
    nobody: "nobody",
    more: (count: number) => `Show ${count} more`,
    shared: "shared",
    slots: (held: number, limit: number) => `${held} of ${limit} slots`,
    barrier: (arrived: number, size: number) => `barrier: ${arrived} of ${size} arrived`,
    delayed: (delay: string) => `session ended, lock delay ${delay}`,
  },
  zh: {
    locks: "锁",
    lockHint: "键、会话、节点、prefix:jobs/",
    noLocks: "没有您可见的被持有或等待的锁。此命令会获取一个锁：",
    key: "键",
    holders: "持有者",
    waiters: "等待者",
    nobody: "无",
    more: (count: number) => `显示其余 ${count} 个`,
    shared: "共享",
    slots: (held: number, limit: number) => `已占用 ${held}/${limit}`,
    barrier: (arrived: number, size: number) => `屏障：已到达 ${arrived}/${size}`,
    delayed: (delay: string) => `会话已结束，锁延迟 ${delay}`,
  },
});
