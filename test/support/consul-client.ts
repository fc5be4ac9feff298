/** Starts a client agent of Consul. Version 1.7 panics if its ACL monitor runs before its router exists. */
import type { LaunchedAgent } from "../../tools/harness/launch.ts";

/** The panic can interrupt a line of the log. */
const startupPanic = /panic: .*\(\*Client\)\.monitorACLMode/su;
const attemptsMax = 8;

/** Resolves once the agent runs. Launches it again after that panic, and throws after any other failure. */
export async function startConsulClient(launch: () => LaunchedAgent): Promise<LaunchedAgent> {
  for (let attempt = 1; ; attempt += 1) {
    const agent = launch();
    try {
      await agent.until("its start", () => Promise.resolve(agent.output.includes("Consul agent running!")));
      return agent;
    } catch (error) {
      if (agent.isRunning || attempt === attemptsMax || !startupPanic.test(await agent.finalOutput))
        throw error;
    }
  }
}
