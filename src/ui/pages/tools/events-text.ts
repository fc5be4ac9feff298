import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    events: "Events",
    hint: "name, payload",
    none: "This agent has received no events. Fire one here or with the CLI:",
    name: "Name",
    payload: "Payload",
    target: "Filter",
    everybody: "all agents",
    fire: "Fire event…",
    fireTitle: "Fire event",
    fireAct: "Fire",
    fireWhy:
      "The event is sent to all agents in the datacenter. Agents that watch its name run their handlers.",
    node: "Node filter (regex)",
    service: "Service filter (regex)",
    fired: (name: string) => `Fired event ${name}.`,
    ownOnly: (datacenter: string) => `This list shows the events of ${datacenter}, where this agent runs.`,
  },
  zh: {
    events: "事件",
    hint: "名称、内容",
    none: "此 Agent 尚未收到事件。可以在这里发送，或使用命令行：",
    name: "名称",
    payload: "内容",
    target: "过滤条件",
    everybody: "所有 Agent",
    fire: "发送事件…",
    fireTitle: "发送事件",
    fireAct: "发送",
    fireWhy: "事件会发给数据中心的所有 Agent。监听该名称的 Agent 会运行其处理程序。",
    node: "节点过滤（正则）",
    service: "服务过滤（正则）",
    fired: (name: string) => `已发送事件 ${name}。`,
    ownOnly: (datacenter: string) => `此列表显示的是本 Agent 所在的 ${datacenter} 的事件。`,
  },
});
