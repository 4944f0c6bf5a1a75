/** The controller's side of the worker protocol: message parsing and the JSON Schema. */
import { z } from 'zod';
import { parseJson } from '../../base/domain/json.ts';
import { stringToText } from '../../base/domain/text.ts';
import { checkExactShape, entriesOf } from '../../base/platform/files/shapes.ts';
import type { FileProblem } from '../../base/platform/files/yaml-source.ts';
import {
  readReply,
  readRequest,
  writeReply,
  writeRequest,
} from '../../chaos/services/resource/resource.ts';
import {
  controllerMessage,
  workerMessage,
  workerProtocolVersion,
  type WorkerMessage,
} from './worker-protocol.ts';
import { quoteOutput } from '../../base/domain/quoted-output.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** Returns the parsed message or an error text. The same defect always gives the same text. */
export function readMessage(line: string): WorkerMessage | string {
  const value = parseJson(line);
  if (value === undefined)
    return `a line is not JSON: ${quoteOutput(stringToText(redactor.text(line).slice(0, 80)))}`;
  const problems: FileProblem[] = [];
  const message = checkExactShape(workerMessage, value, [], problems);
  if (message !== undefined) return message;
  const { path, message: what } = problems[0] ?? { path: [], message: 'it is invalid' };
  const type = stringToText(JSON.stringify(new Map(entriesOf(value) ?? []).get('type') ?? null));
  const nested = path.length > 1 ? ` (in ${path.slice(0, -1).join('.')})` : '';
  return `a message of type ${type.slice(0, 80)}: ${stringToText(what)}${nested}`;
}

/** The JSON Schema of all worker and resource messages, for `run --worker-schema`. */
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
