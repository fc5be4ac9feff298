/** A safety or liveness property was violated. */
export class Violation extends Error {
  override readonly name = "Violation";
}
