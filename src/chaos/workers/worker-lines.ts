/** The controller's side of the worker protocol: what a worker's line says, and what may be said. */
import { z } from 'zod';
import { stringToText } from '../../domain/text.ts';
import { checkExactShape, entriesOf } from '../../platform/files/shapes.ts';
import type { Problem } from '../../platform/files/yaml-source.ts';
import { readReply, readRequest, writeReply, writeRequest } from '../resource/resource.ts';
import {
  controllerMessage,
  workerMessage,
  workerProtocolVersion,
  type WorkerMessage,
} from './worker-protocol.ts';

/** A worker's line, or what is wrong with it: the same fault is told in the same words. */
export function readMessage(line: string): WorkerMessage | string {
  let value: unknown;
  try {
    value = JSON.parse(line);
  } catch {
    return `a line is not JSON: "${stringToText(line.slice(0, 80))}"`;
  }
  const problems: Problem[] = [];
  const message = checkExactShape(workerMessage, value, [], problems);
  if (message !== undefined) return message;
  const { path, message: what } = problems[0] ?? { path: [], message: 'it is invalid' };
  const type = stringToText(JSON.stringify(new Map(entriesOf(value) ?? []).get('type') ?? null));
  const nested = path.length > 1 ? ` (in ${path.slice(0, -1).join('.')})` : '';
  return `a message of type ${type.slice(0, 80)}: ${stringToText(what)}${nested}`;
}

/** What `run --worker-schema` prints: every message of both wires, as JSON Schema. */
export function workerJsonSchema(): Record<string, unknown> {
  const parts = {
    toWorker: controllerMessage,
    fromWorker: workerMessage,
    toResource: z.discriminatedUnion('kind', [writeRequest, readRequest]),
    fromResource: z.union([writeReply, readReply]),
  };
  const schemas = Object.entries(parts).map(
    ([name, shape]) => [name, z.toJSONSchema(shape, { io: 'input' })] as const,
  );
  return {
    title: `fencepost worker protocol ${workerProtocolVersion}: JSON Lines, one message a line`,
    ...Object.fromEntries(schemas),
  };
}
