/** Limits the memory of commands that run long and keep little. */
import { setFlagsFromString } from 'node:v8';

/** By default, V8 lets garbage grow to four times the live heap. */
export function collectGarbageEarly(): void {
  setFlagsFromString('--heap-growing-percent=30');
}
