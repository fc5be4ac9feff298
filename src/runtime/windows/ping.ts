/** Sends ICMP echoes with the `ping` program, since Windows has no unprivileged ICMP sockets. */
import { ChildError } from "../../lib/errors/child-error.ts";
import { runCommand } from "../checks/command.ts";

/** See `icmpEcho`. `address` must be an IP address. */
export async function pingProgram(
  address: string,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<boolean | undefined> {
  const argv = ["ping", "-n", "1", "-w", String(Math.ceil(timeoutMs)), address];
  try {
    const { exitCode, output } = await runCommand({ argv, timeoutMs, outputBytesMax: 1_024 }, signal);
    // A router's "host unreachable" also exits with 0 for IPv4. Only an echo reply shows a TTL.
    return exitCode === 0 && (address.includes(":") || new TextDecoder().decode(output.tail).includes("TTL"));
  } catch (error) {
    if (error instanceof ChildError) return undefined;
    throw error;
  }
}
