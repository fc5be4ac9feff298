/** The types and results of HIL's binary operators. */
import { unreachable } from "../../lib/assert.ts";
import { conversion, typeError, typeName, type Conversion, type HilType } from "./convert.ts";
import {
  HilError,
  type ArithmeticOperator,
  type HilValue,
  type Operator,
  type OrderOperator,
} from "./parse.ts";
import type { Position } from "./scan.ts";
import type { TextBudget } from "./text-budget.ts";

/** An operator for operands of known types. Its functions may throw `HilError`. */
export interface TypedOperator {
  /** Type of the result. */
  readonly type: HilType;
  readonly convertLeft: Conversion;
  readonly convertRight: Conversion;
  /** Takes the converted operands. */
  readonly apply: (left: HilValue, right: HilValue, budget: TextBudget) => HilValue;
}

type OperandTypes = readonly [HilType, HilType];
type Conversions = Pick<TypedOperator, "convertLeft" | "convertRight">;

/** Throws `HilError` if the operator does not take these types. */
export function typedOperator(operator: Operator, types: OperandTypes, at: Position): TypedOperator {
  switch (operator) {
    // HIL does not short-circuit.
    case "&&":
      return {
        type: "bool",
        ...toBooleans(types, at),
        apply: (left, right) => left === true && right === true,
      };
    case "||":
      return {
        type: "bool",
        ...toBooleans(types, at),
        apply: (left, right) => left === true || right === true,
      };
    case "+":
    case "-":
    case "*":
    case "/":
    case "%":
      return typedArithmetic(operator, types, at);
    // The first operand determines the comparison type.
    case "==":
      return { type: "bool", ...toType(types[0], types, at), apply: isEqual };
    case "!=":
      return { type: "bool", ...toType(types[0], types, at), apply: (...given) => !isEqual(...given) };
    case "<":
    case "<=":
    case ">":
    case ">=":
      return { type: "bool", ...toType(numberType(types), types, at), apply: order[operator] };
    default:
      return unreachable(operator);
  }
}

function typedArithmetic(operator: ArithmeticOperator, types: OperandTypes, at: Position): TypedOperator {
  const type = numberType(types);
  const conversions = toType(type, types, at);
  if (type === "int") {
    const applyToIntegers = integers[operator];
    return { type, ...conversions, apply: (left, right) => applyToIntegers(left as bigint, right as bigint) };
  }

  if (operator === "%") throw typeError(at, "modulo cannot be used with floats");
  const applyToFloats = floats[operator];
  return { type, ...conversions, apply: (left, right) => applyToFloats(Number(left), Number(right)) };
}

/** If either operand is a float, both are. */
function numberType(types: OperandTypes): "int" | "float" {
  return types.includes("float") ? "float" : "int";
}

function toType(wanted: HilType, [left, right]: OperandTypes, at: Position): Conversions {
  const convert = (given: HilType, operand: number): Conversion => {
    const found = conversion(given, wanted);
    if (found !== undefined) return found;
    throw typeError(at, `operand ${operand} should be ${typeName[wanted]}, got ${typeName[given]}`);
  };
  return { convertLeft: convert(left, 1), convertRight: convert(right, 2) };
}

function toBooleans([left, right]: OperandTypes, at: Position): Conversions {
  const convert = (given: HilType): Conversion => {
    const found = conversion(given, "bool");
    if (found !== undefined) return found;
    throw typeError(at, `logical operators require boolean operands, not ${typeName[given]}`);
  };
  return { convertLeft: convert(left), convertRight: convert(right) };
}

function isEqual(left: HilValue, right: HilValue, budget: TextBudget): boolean {
  if (typeof left === "string") budget.charge(left);
  return left === right;
}

const order: Readonly<Record<OrderOperator, (left: HilValue, right: HilValue) => boolean>> = {
  "<": (left, right) => left < right,
  "<=": (left, right) => left <= right,
  ">": (left, right) => left > right,
  ">=": (left, right) => left >= right,
};

const floats: Readonly<Record<Exclude<ArithmeticOperator, "%">, (left: number, right: number) => number>> = {
  "+": (left, right) => left + right,
  "-": (left, right) => left - right,
  "*": (left, right) => left * right,
  "/": (left, right) => left / right,
};

/** 64-bit arithmetic that wraps on overflow. */
const integers: Readonly<Record<ArithmeticOperator, (left: bigint, right: bigint) => bigint>> = {
  "+": (left, right) => BigInt.asIntN(64, left + right),
  "-": (left, right) => BigInt.asIntN(64, left - right),
  "*": (left, right) => BigInt.asIntN(64, left * right),
  "/": (left, right) => BigInt.asIntN(64, left / nonZero(right)),
  "%": (left, right) => left % nonZero(right),
};

function nonZero(divisor: bigint): bigint {
  if (divisor === 0n) throw new HilError("__builtin_IntMath: divide by zero");
  return divisor;
}
