import { overrideLimits } from "../../../domain/overrides/limits.ts";
import { messages, plural } from "../../text/language.ts";

export const text = messages({
  en: {
    title: "Drains and weights",
    instance: (id: string, node: string) => `${id} on ${node}`,
    node: (node: string) => `all instances on ${node}`,
    selected: (count: number) => plural(count, "selected instance", "selected instances"),
    tooMany: (max: number) => `Select at most ${max} instances.`,
    drained: "Drained",
    weighted: (weight: number) => `Weight ${weight}`,
    registered: (weight: number) => `registered weight ${weight}`,
    by: (author: string) => `by ${author}`,
    until: (moment: string) => `until ${moment}`,
    noEnd: "no end time",
    absent: "Not registered. This applies again if it returns.",
    absentUntil: (moment: string) => `Not registered. This applies again if it returns before ${moment}.`,
    more: (count: number) => `Show more (${count} left)`,
    stale: "This list may be out of date.",
    leaderless: "No cluster leader: writes are unavailable.",

    weight: "Weight",
    reason: "Reason",
    duration: "Duration",
    durationHint: "such as 30m or 2h; empty for no end",
    replaces: "This replaces the current override:",
    wholeNode: "This covers all namespaces, and instances that register later.",
    forceTitle: "Drain the last passing instance?",
    forceWhat: (name: string) => `Nothing has changed yet. If you drain ${name}, calls may fail.`,
    force: "Drain anyway",
  },
  zh: {
    title: "摘流与权重",
    instance: (id: string, node: string) => `${node} 上的 ${id}`,
    node: (node: string) => `${node} 上的全部实例`,
    selected: (count: number) => `${count} 个所选实例`,
    tooMany: (max: number) => `最多选择 ${max} 个实例。`,
    drained: "已摘流",
    weighted: (weight: number) => `权重 ${weight}`,
    registered: (weight: number) => `注册权重 ${weight}`,
    by: (author: string) => `由 ${author}`,
    until: (moment: string) => `至 ${moment}`,
    noEnd: "无结束时间",
    absent: "当前未注册。重新注册后，此设置会再次生效。",
    absentUntil: (moment: string) => `当前未注册。若在 ${moment} 前重新注册，此设置会再次生效。`,
    more: (count: number) => `显示更多（还有 ${count} 项）`,
    stale: "此列表可能已过时。",
    leaderless: "集群没有 Leader，暂时无法写入。",

    weight: "权重",
    reason: "原因",
    duration: "时长",
    durationHint: "例如 30m 或 2h；留空则不自动结束",
    replaces: "这将替换当前的设置：",
    wholeNode: "这适用于所有命名空间，也包括之后注册的实例。",
    forceTitle: "摘流最后一个正常实例？",
    forceWhat: (name: string) => `尚未做任何更改。摘流 ${name}，调用可能会失败。`,
    force: "仍然摘流",
  },
});

export const invalidText = messages({
  en: {
    weight: `The weight must be a whole number from 1 to ${overrideLimits.weight}. To stop all traffic, use a drain.`,
    reason: `The reason must have at most ${overrideLimits.reasonBytes} bytes.`,
    duration: "The duration must be positive and have a unit: s, m or h.",
  },
  zh: {
    weight: `权重必须是 1 到 ${overrideLimits.weight} 的整数。如需停止全部流量，请使用摘流。`,
    reason: `原因不能超过 ${overrideLimits.reasonBytes} 字节。`,
    duration: "时长必须为正数并带单位：s、m 或 h。",
  },
});

const drainText = messages({
  en: {
    set: "Drain",
    setTitle: (name: string) => `Drain ${name}?`,
    setWhat:
      "A drained instance and its sidecar are excluded from DNS, healthy-instance queries and the mesh, even after a restart or a new registration.",
    setDone: (name: string) => `Drained ${name}.`,
    end: "Undrain",
    endTitle: (name: string) => `End the drain of ${name}?`,
    endWhat: "Traffic returns once the checks pass, unless another drain or maintenance mode applies.",
    endDone: (name: string) => `Ended the drain of ${name}.`,
  },
  zh: {
    set: "摘流",
    setTitle: (name: string) => `摘流 ${name}？`,
    setWhat: "摘流后，实例及其 sidecar 不会出现在 DNS、健康实例查询和服务网格中，重启或重新注册后依然如此。",
    setDone: (name: string) => `已摘流 ${name}。`,
    end: "结束摘流",
    endTitle: (name: string) => `结束摘流：${name}？`,
    endWhat: "若没有其他摘流或维护模式，检查通过后即恢复流量。",
    endDone: (name: string) => `已结束摘流：${name}。`,
  },
});

const weightText = messages({
  en: {
    set: "Set weight",
    setTitle: (name: string) => `Set the weight of ${name}?`,
    setWhat:
      "This replaces the registered weight in DNS SRV records and the mesh, even after a restart or a new registration.",
    setDone: (name: string) => `Set the weight of ${name}.`,
    end: "Reset weight",
    endTitle: (name: string) => `Reset the weight of ${name}?`,
    endWhat: "The registered weight returns, unless another override applies.",
    endDone: (name: string) => `Reset the weight of ${name}.`,
  },
  zh: {
    set: "设置权重",
    setTitle: (name: string) => `设置权重：${name}？`,
    setWhat: "此权重将在 DNS SRV 记录和服务网格中取代注册权重，重启或重新注册后依然如此。",
    setDone: (name: string) => `已设置权重：${name}。`,
    end: "重置权重",
    endTitle: (name: string) => `重置权重：${name}？`,
    endWhat: "若没有其他权重设置，将恢复为注册权重。",
    endDone: (name: string) => `已重置权重：${name}。`,
  },
});

export const settingText = { Drain: drainText, Weight: weightText };
