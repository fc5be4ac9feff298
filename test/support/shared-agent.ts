/**
 * A dev agent shared by all test files of a process. For tests that need no special settings and tolerate leftover
 * state.
 */
import { startAgent, type AgentProcess } from "../../tools/harness/agent-process.ts";
import { atEnd } from "./at-end.ts";

let agent: Promise<AgentProcess> | undefined;

export function sharedAgent(): Promise<AgentProcess> {
  agent ??= startAgent().then((started) => {
    atEnd(async () => started[Symbol.asyncDispose]());
    return started;
  });
  return agent;
}
