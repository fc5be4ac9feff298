import { messages } from "../../text/language.ts";

export const text = messages({
  en: {
    leaderlessWhat: "Writes are unavailable. Reads return this server's last known data.",
    diagnose: "To find the cause, run this command on any agent:",
    missing: (names: string, needed: number, voters: number) =>
      `Missing: ${names}. Quorum requires ${needed} of ${voters} voters.`,
    allReachable:
      "All servers are reachable. An election should finish within seconds; if not, check their logs.",
    externalLog: (store: string) =>
      `The log is in ${store}. Any one server can lead while that is available: check it, and the servers' logs.`,
    start: "Start the unreachable servers. A leader is elected as soon as quorum is restored.",
    recoverTitle: "Recover from permanent server loss",
    recover: [
      "Stop the remaining servers.",
      "In each server's data directory, create raft/peers.json listing only the remaining servers.",
      "Start them. Each server reads the file once and deletes it.",
    ].join("\n"),
    recoverExample: "Example:",
    recoverCommand:
      "Stop the remaining servers, and run this on each. “operator recover plan” and “apply” then keep the newest log, and keep the lost servers out:",
    recoverByHand: "To recover by hand instead:",
  },
  zh: {
    leaderlessWhat: "无法写入。列表显示此服务器最后已知的数据。",
    diagnose: "要查明原因，请在任意 Agent 上运行：",
    missing: (names: string, needed: number, voters: number) =>
      `缺少：${names}。法定人数要求 ${voters} 台投票服务器中有 ${needed} 台在线。`,
    allReachable: "所有服务器都在线，几秒内会选出 Leader；如果没有，请查看它们的日志。",
    externalLog: (store: string) =>
      `日志保存在 ${store}。只要它可用，任意一台服务器都能成为 Leader：请检查它，并查看服务器的日志。`,
    start: "请启动不可达的服务器。恢复法定人数后会立即选出 Leader。",
    recoverTitle: "服务器永久丢失时的恢复步骤",
    recover: [
      "停止剩下的服务器。",
      "在每台的数据目录中写入 raft/peers.json，只包含这些服务器。",
      "启动它们。每台会使用该文件一次，然后将其删除。",
    ].join("\n"),
    recoverExample: "例如：",
    recoverCommand:
      "停止其余服务器，并在每台上运行此命令。随后“operator recover plan”和“apply”会保留最新的日志，并排除已丢失的服务器：",
    recoverByHand: "如需手动恢复：",
  },
});
