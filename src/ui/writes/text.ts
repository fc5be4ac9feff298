import { messages } from "../text/language.ts";

export const text = messages({
  en: {
    gone: (name: string) => `Already gone: ${name}.`,
    changed: (name: string) => `Nothing was written: someone else changed ${name}. Review it first.`,
    changedMeanwhile: (name: string) =>
      `${name} has changed, possibly by your earlier attempt. Review it first.`,
    unknown: "The outcome is unknown: the change may have been applied. Check before you try again.",
    noResponse: "The agent did not respond.",
    taken: (name: string) => `Not created: ${name} already exists.`,
    otherDatacenter: (name: string) => `To change ${name}, open the UI of an agent in its datacenter.`,
    otherNamespace: (name: string) =>
      `Did not write ${name}: your token belongs to another namespace than this page.`,
    imported: (name: string) => `${name} is imported from a peer, and cannot be changed here.`,
    cancelled: (name: string) => `Cancelled before ${name} was written.`,
    allDatacenters: "All datacenters",
    cancel: "Cancel",
    working: "Working…",
  },
  zh: {
    gone: (name: string) => `已不存在：${name}。`,
    changed: (name: string) => `未写入：其他人已修改了 ${name}。请先查看。`,
    changedMeanwhile: (name: string) => `${name} 已变化，可能是您上一次尝试造成的。请先查看。`,
    unknown: "结果未知：更改可能已生效。请先确认，再重试。",
    noResponse: "Agent 没有响应。",
    taken: (name: string) => `未创建：${name} 已存在。`,
    otherDatacenter: (name: string) => `要修改 ${name}，请打开其数据中心内某个 Agent 的界面。`,
    otherNamespace: (name: string) => `未写入 ${name}：您的令牌与此页面属于不同的命名空间。`,
    imported: (name: string) => `${name} 从对等集群导入，不能在此修改。`,
    cancelled: (name: string) => `已取消，未写入 ${name}。`,
    allDatacenters: "所有数据中心",
    cancel: "取消",
    working: "处理中…",
  },
});
