/**
 * Structure of a codec's values, for code that accesses fields by name.
 *
 * Pointers are transparent: a pointer has the shape of its target, and the value may be `null`.
 */
export type Shape =
  /** Expressions see `implied` in place of an absent or empty text. */
  | { readonly kind: "text"; readonly implied?: string }
  | { readonly kind: "bool" | "int" | "uint" | "float" }
  | { readonly kind: "list"; readonly item: Shape }
  | { readonly kind: "map"; readonly value: Shape }
  | StructShape;

export interface StructShape {
  readonly kind: "struct";
  /** Fields that expressions may name. */
  readonly fields: ReadonlyMap<string, Shape>;
}
