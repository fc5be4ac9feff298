import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    changes: "Recent changes",
    unchanged: "No changes since your last visit,",
    searched: "Changes in bold are new since your last visit,",
    noChanges: "This agent does not report status change times.",
    all: "All activity",
  },
  zh: {
    changes: "最近变化",
    unchanged: "自上次访问以来没有变化，上次访问：",
    searched: "粗体为上次访问以来的变化，上次访问：",
    noChanges: "此 Agent 不提供状态变化的时间。",
    all: "全部动态",
  },
});

/** Names of key events, by operation. */
export const keyText = messages({
  en: {
    create: "key created",
    update: "key changed",
    delete: "key deleted",
    revert: "key restored",
    expire: "key expired",
    session: "key deleted",
  },
  zh: {
    create: "键已创建",
    update: "键已修改",
    delete: "键已删除",
    revert: "键已恢复",
    expire: "键已过期",
    session: "键已删除",
  },
});
